package io.heliograph.daemon.json;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a record as the body of a response, or as an element of a body that is a list. A test compares it, and the
 * records within it, with {@code openapi.yaml}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface ResponseSchema {

    /** The name of the schema, or the {@code operationId} of a response whose schema has no name. */
    String value();

    /** Whether the record only adds optional fields to a body that another record provides. */
    boolean isPart() default false;
}

package io.heliograph.daemon.json;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a record as the body of a request. A test compares it with its schema in {@code openapi.yaml}. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface RequestSchema {

    /** The {@code operationId} of the request. */
    String value();
}

package io.heliograph.core.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * A key of the configuration file, on the record component that holds its value. Its name is that of the component,
 * with hyphens. The component's Javadoc describes it in {@code docs/reference/configuration.md}. Components without
 * this annotation are not in the file.
 *
 * <p>A key is required unless it has a default, or its component is {@code @Nullable}, a duration, a map, or a list
 * that is not {@link #required}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
@interface Key {

    /** A segment of keys in every store. */
    String NAME = "name";

    String ADDRESS = "host:port";
    String URL = "http or https URL";

    /** Name of the key, if it is not that of the component. */
    String value() default "";

    /** Form of the value, for the documentation. {@link #NAME} and {@link #ADDRESS} are also checked. */
    String type() default "";

    /** Default, as written in the file. */
    String fallback() default "";

    /** Shortest and longest duration, for example {@code 1s to 60s}. */
    String range() default "";

    /** Record with the keys of this block, if the component has another type. {@link Binder#check} converts it. */
    Class<?> block() default void.class;

    /** Whether the keys of this record are in the block of the record that holds it. */
    boolean inline() default false;

    /** Whether a list must be in the file. */
    boolean required() default false;

    /** Whether {@code none} can stand for the block. */
    boolean none() default false;

    /** Whether changes below this key apply with a reload. Others need a restart. */
    boolean reload() default false;
}

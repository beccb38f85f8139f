package io.heliograph.kv;

import java.util.Objects;

/**
 * A key and its value.
 *
 * @param key path of one or more segments separated by {@code /}, without a leading slash; see {@link Limits#checkKey}
 * @param value any text, at most {@link Limits#MAX_VALUE_BYTES} bytes of UTF-8; may be empty
 */
public record Entry(String key, String value) {

    /** @throws IllegalArgumentException if key or value violates {@link Limits} */
    public Entry {
        if (!key.equals(Limits.HEARTBEAT)) {
            Limits.checkKey(key);
        }
        Limits.checkValue(key, value);
        Objects.requireNonNull(value, "value");
    }
}

package io.heliograph.kv;

/** A store could not be read or adopted. The message is one line, names the store, and contains no secrets. */
public class StoreException extends Exception {

    public StoreException(String message) {
        super(message);
    }

    public StoreException(String message, Throwable cause) {
        super(message, cause);
    }
}

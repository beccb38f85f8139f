package io.heliograph.kv;

/** A read found more than {@link StoreAdapter#MAX_READ_BYTES}. Reading fewer keys at a time still works. */
public final class ReadLimitExceededException extends StoreException {

    /**
     * @param store name of the store
     * @param keys describes the keys that were read, in the plural
     * @param maxBytes the limit
     */
    public ReadLimitExceededException(String store, String keys, long maxBytes) {
        super("store '" + store + "': " + keys + " exceed the read limit of " + (maxBytes >> 20) + " MiB");
    }
}

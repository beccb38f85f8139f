package io.heliograph.failover.db;

/**
 * How a clone or a {@code rebuild} hook has ended.
 *
 * @param message the cause, in one line; empty for a success
 */
public record CopyResult(Kind kind, String message) {

    public static final CopyResult COMPLETED = new CopyResult(Kind.COMPLETED, "");

    /** What has become of the server's data. */
    public enum Kind {
        /** It is replaced. After a clone, the server has yet to restart. */
        COMPLETED,
        /** It is untouched, because the copy cannot work. */
        REFUSED,
        /** It is untouched, because the server or the cluster has changed since the leader checked them. */
        OUTDATED,
        /** It may be erased. */
        FAILED,
        /** The connection was lost. {@link CopyFacts#lastClone} will tell. */
        UNKNOWN
    }
}

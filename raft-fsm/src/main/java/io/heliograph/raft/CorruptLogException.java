package io.heliograph.raft;

/** A file of the log is damaged. The message is one line: the file, the problem, and what to do. */
public final class CorruptLogException extends Exception {

    public CorruptLogException(String message, Throwable cause) {
        super(message, cause);
    }
}

package io.heliograph.kv.zookeeper;

/** The ensemble does not respond, or responds with an error. The message is one line. */
final class EnsembleUnavailableException extends Exception {

    EnsembleUnavailableException(String message) {
        super(message);
    }
}

package io.heliograph.daemon.node;

import io.heliograph.raft.FailStop;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Halts the process without running shutdown hooks, which cannot be trusted after corruption. */
public final class ProcessFailStop implements FailStop {

    private static final Logger LOG = LoggerFactory.getLogger(ProcessFailStop.class);

    @Override
    public void stop(int exitCode, String message, Throwable cause) {
        LOG.debug("Process stopped", cause);
        System.err.println("heliograph: " + message);
        System.err.flush();
        Runtime.getRuntime().halt(exitCode);
    }
}

package io.heliograph.daemon.node;

import io.heliograph.core.log.LogOutput;
import io.heliograph.raft.FailStop;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Halts the process without running shutdown hooks, which cannot be trusted after corruption. */
public final class ProcessFailStop implements FailStop {

    private static final Logger LOG = LoggerFactory.getLogger(ProcessFailStop.class);

    @Override
    public void stop(int exitCode, String message, Throwable cause) {
        LOG.debug("Process stopped", cause);
        LogOutput.ofProcess().writeLast("heliograph: " + message);
        Runtime.getRuntime().halt(exitCode);
    }
}

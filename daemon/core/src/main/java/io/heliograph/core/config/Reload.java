package io.heliograph.core.config;

import java.io.IOException;
import java.util.List;

/** Reloads the configuration of a running node. Thread-safe; concurrent calls run one after the other. */
public interface Reload {

    /**
     * Applies all changes that need no restart.
     *
     * @throws ConfigurationException with all problems of the file; nothing has changed
     * @throws IOException when a file that a store or a database login needs cannot be used; nothing has changed
     */
    Done run() throws ConfigurationException, IOException;

    /**
     * @param applied applied changes, one line each
     * @param needsRestart changed keys that need a restart
     */
    record Done(List<String> applied, List<String> needsRestart) {
        public Done {
            applied = List.copyOf(applied);
            needsRestart = List.copyOf(needsRestart);
        }
    }
}

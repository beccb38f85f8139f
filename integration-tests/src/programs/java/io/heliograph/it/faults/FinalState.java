package io.heliograph.it.faults;

import java.util.List;
import java.util.Map;

/**
 * State of one node after all faults have ended.
 *
 * @param digest {@code index:hash}
 * @param entries every key of the replicated state
 * @param stored every key of the internal store of the node
 * @param changes the node's list, newest first
 */
record FinalState(
        String node,
        long lastApplied,
        String digest,
        Map<String, Versioned> entries,
        Map<String, Versioned> stored,
        List<MasterChange> changes) {}

package io.heliograph.core.masters;

import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * Resolves the host names of the masters periodically. Every node does, so that two can outvote a leader with a stale
 * answer. Each round takes the next {@value #PER_ROUND} clusters, so that a large group does not flood the name
 * servers.
 */
public final class AddressRefresher {

    public static final Duration PAUSE = Duration.ofSeconds(5);
    private static final int PER_ROUND = 500;

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final WriteService writes;
    /** The last alias of the previous round; empty to start again. */
    private String last = "";

    public AddressRefresher(ReplicatedLog log, Supplier<ReplicatedState> state, WriteService writes) {
        this.log = log;
        this.state = state;
        this.writes = writes;
    }

    public void round() {
        if (!log.status().hasQuorum()) {
            return;
        }
        List<String> aliases = state.get().clusters().after(last).stream()
                .limit(PER_ROUND + 1L)
                .map(RegisteredCluster::alias)
                .toList();
        last = aliases.size() > PER_ROUND ? aliases.get(PER_ROUND - 1) : "";
        writes.refreshAddresses(aliases.subList(0, Math.min(PER_ROUND, aliases.size())));
    }
}

package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.kv.Entry;
import io.heliograph.net.HostPort;
import java.util.Collection;
import java.util.List;

/**
 * Refuses what would let the replicated state outgrow this node's heap. A new master of a known cluster and a deletion
 * are never refused.
 *
 * <p>The costs are in bytes. They include the copies that a node makes while it writes or reads a snapshot, and while
 * it compares its stores. {@code docs/support.md} states the resulting limits.
 *
 * @param heapBytes the maximum size of the heap
 */
record Capacity(long heapBytes) {

    static final Capacity OF_THIS_NODE = new Capacity(Runtime.getRuntime().maxMemory());

    /** For the node itself, and for the parts of the state that have limits of their own. */
    private static final long RESERVED = 40 << 20;

    private static final long CHARACTER = 20;
    private static final long WRITE_SET = 2 << 10;

    /** Includes the older changes of master that each cluster keeps. They come later, and cannot be refused. */
    private static final long CLUSTER = 6 << 10;

    private static final long MONITORED_SERVER = 48 << 10;

    /** A cluster that has no keys yet. Its first master cannot be refused, so their space is counted in advance. */
    private static final long NEW_CLUSTER = CLUSTER + WRITE_SET + 200 * CHARACTER;

    /**
     * Checks a request that registers or declares a cluster unless it is known, and that monitors these servers.
     *
     * @throws HttpProblem 507
     */
    void checkCluster(ReplicatedState state, String alias, Collection<HostPort> servers) {
        RegisteredCluster known = state.clusters().get(alias).orElse(null);
        List<HostPort> monitored = known == null ? List.of() : known.servers();
        boolean isNew = known == null && !state.clusters().waiting().contains(alias);
        long added = servers.stream()
                .distinct()
                .filter(server -> !monitored.contains(server))
                .count();
        check(state, (isNew ? NEW_CLUSTER : 0) + added * MONITORED_SERVER);
    }

    /** Returns by how much an entry lets the state grow; at most 0 if it replaces one that is no shorter. */
    static long growthBy(ReplicatedState state, Entry entry) {
        return CHARACTER * entry.value().length()
                + state.desired()
                        .owning(entry.key())
                        .map(old -> -CHARACTER * old.entries().get(0).value().length())
                        .orElse(WRITE_SET + CHARACTER * entry.key().length());
    }

    /** @throws HttpProblem 507 if the state cannot grow by so many bytes */
    void check(ReplicatedState state, long growth) {
        ClusterRegistry clusters = state.clusters();
        long used = CHARACTER * state.desired().characters()
                + WRITE_SET * state.desired().sizeWithoutDeletions()
                + CLUSTER * clusters.all().size()
                + NEW_CLUSTER * clusters.waiting().size()
                + MONITORED_SERVER * clusters.monitoredServers();
        if (growth > 0 && used + growth > heapBytes - RESERVED) {
            throw new HttpProblem(
                    ProblemKind.FULL,
                    "this node's heap of " + (heapBytes >> 20) + " MiB has no room for more clusters, monitored servers"
                            + " or keys; remove some with their keys, or raise -Xmx in HELIOGRAPH_JAVA_OPTS on every node");
        }
    }
}

package io.heliograph.daemon.ha.sim;

import io.heliograph.command.Reparent;
import io.heliograph.command.RoleState;
import io.heliograph.fsm.RegisteredCluster;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Notes which states a history reaches. Passing histories say nothing about a state that none of them has reached. */
final class RareStates {
    static final String MASTER_RESTARTED = "a master has restarted before a failover";
    static final String COMMITS_LOST = "a crash has removed commits";
    static final String RELAY_LOG_DISCARDED = "a relay log was discarded while its source was down";
    private static final String WRITES_LOST = "acknowledged writes were lost under an exemption";
    private static final String GTIDS_REUSED = "a server has written under a duplicate id";

    private final Simulation sim;
    private final Set<String> reached = new HashSet<>();

    RareStates(Simulation sim) {
        this.sim = sim;
        sim.commitListener = this::onCommit;
    }

    static List<String> all() {
        Stream<Enum<?>[]> ofLog =
                Stream.of(RoleState.Flag.values(), RoleState.Protection.values(), Reparent.Kind.values());
        return Stream.concat(
                        Stream.of(MASTER_RESTARTED, COMMITS_LOST, RELAY_LOG_DISCARDED, WRITES_LOST, GTIDS_REUSED),
                        ofLog.flatMap(Stream::of).map(Enum::name))
                .toList();
    }

    private void onCommit() {
        RegisteredCluster cluster = sim.cluster();
        reached.add(cluster.roles().protection().name());
        cluster.roles().servers().values().forEach(each -> each.flags().forEach(flag -> reached.add(flag.name())));
        if (cluster.isReparenting()) {
            reached.add(sim.reparent().kind().name());
            note(MASTER_RESTARTED, sim.reparent().has(Reparent.Fact.REPROMOTION));
        }
    }

    Set<String> reached() {
        for (SimServer each : sim.servers.all()) {
            note(COMMITS_LOST, each.lostCommits > 0);
            note(RELAY_LOG_DISCARDED, each.discardedWithoutSource > 0);
        }
        note(WRITES_LOST, sim.safety.lostWrites() > 0);
        note(GTIDS_REUSED, sim.safety.hasReusedGtids());
        return reached;
    }

    private void note(String state, boolean isReached) {
        if (isReached) {
            reached.add(state);
        }
    }
}

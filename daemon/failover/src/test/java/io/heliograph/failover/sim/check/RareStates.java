package io.heliograph.failover.sim.check;

import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.Verdict;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.RegisteredCluster;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Notes which states a history reaches. Passing histories say nothing about a state that none of them has reached. */
public final class RareStates {
    public static final String MASTER_RESTARTED = "a master has restarted before a failover";
    public static final String COMMITS_LOST = "a crash has removed commits";
    public static final String RELAY_LOG_DISCARDED = "a relay log was discarded while its source was down";
    public static final String RELEASED_COMMITS_LOST = "a failover has lost commits that were released without an ACK";
    private static final String WRITES_LOST = "acknowledged writes were lost under an exemption";

    private static final Map<String, Predicate<ServerState>> OF_SERVERS =
            new TreeMap<>(Map.<String, Predicate<ServerState>>ofEntries(
                    Map.entry("in the set", ServerState::isInSemiSyncSet),
                    Map.entry("unverified", ServerState::isUnverified),
                    Map.entry("starts with ACKs", ServerState::startsWithAcks),
                    Map.entry("vanished", ServerState::hasVanished),
                    Map.entry("ignored by a failover", ServerState::wasIgnoredByFailover),
                    Map.entry("declared stopped", ServerState::isDeclaredStopped),
                    Map.entry("replaced", ServerState::isReplaced),
                    Map.entry("unfenced", ServerState::isUnfenced),
                    Map.entry("rejoin", ServerState::mustRejoin),
                    Map.entry("unchecked", ServerState::isUnchecked),
                    Map.entry("start receiver", ServerState::startsReceiver),
                    Map.entry("start applier", ServerState::startsApplier),
                    Map.entry("needs purged", ServerState::needsPurged),
                    Map.entry("incomplete", ServerState::isIncomplete),
                    Map.entry("abandoned clone", ServerState::hasAbandonedClone),
                    Map.entry("unreviewed loss", ServerState::hasUnreviewedLoss),
                    Map.entry("replaced losslessly", ServerState::hasUnrefutedNoLossProof),
                    Map.entry("below donor", ServerState::isBelowDonor)));

    private final Simulation sim;
    private final Set<String> reached = new HashSet<>();

    public RareStates(Simulation sim) {
        this.sim = sim;
        sim.commitListener = this::onCommit;
    }

    public static List<String> all() {
        Stream<Enum<?>[]> ofLog =
                Stream.of(Verdict.Cause.values(), RoleState.Protection.values(), Reparent.Kind.values());
        return Stream.concat(
                        Stream.of(
                                MASTER_RESTARTED,
                                COMMITS_LOST,
                                RELAY_LOG_DISCARDED,
                                RELEASED_COMMITS_LOST,
                                WRITES_LOST),
                        Stream.concat(ofLog.flatMap(Stream::of).map(Enum::name), OF_SERVERS.keySet().stream()))
                .toList();
    }

    private void onCommit() {
        RegisteredCluster cluster = sim.cluster();
        reached.add(cluster.roles().protection().name());
        cluster.roles().servers().values().forEach(each -> reached.addAll(namesOf(each)));
        note(RELEASED_COMMITS_LOST, sim.servers.all().stream().anyMatch(sim.safety.findings::hasLostCommits));
        if (cluster.isReparenting()) {
            reached.add(sim.reparent().kind().name());
            note(MASTER_RESTARTED, sim.reparent().has(Reparent.Fact.REPROMOTION));
        }
    }

    public Set<String> reached() {
        for (SimServer each : sim.servers.all()) {
            note(COMMITS_LOST, each.lostCommits > 0);
            note(RELAY_LOG_DISCARDED, each.discardedWithoutSource > 0);
        }
        note(WRITES_LOST, sim.safety.lostWrites() > 0);

        return reached;
    }

    private void note(String state, boolean isReached) {
        if (isReached) {
            reached.add(state);
        }
    }

    /** The states that a server is in, with the cause if it has diverged. */
    public static List<String> namesOf(ServerState server) {
        Stream<String> cause = server.verdict() instanceof Verdict.Diverged diverged
                ? Stream.of(diverged.cause().name())
                : Stream.empty();
        return Stream.concat(
                        OF_SERVERS.keySet().stream()
                                .filter(name -> OF_SERVERS.get(name).test(server)),
                        cause)
                .toList();
    }
}

package io.heliograph.failover.sim.check;

import io.heliograph.command.Command;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.LossOutcome;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.Step;
import io.heliograph.failover.sim.SimServer;
import io.heliograph.failover.sim.Simulation;
import io.heliograph.fsm.RegisteredCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks what the log says about commits that a master has released without an ACK, and that a failover has lost.
 *
 * <ol>
 *   <li>They never get the finding <i>not acknowledged</i>.
 *   <li>If the count that shows them has survived until the fence, the finding is <i>possibly acknowledged</i>.
 *   <li>A master that has acknowledged no write without an ACK raises no alarm, unless it has restarted, or the
 *       operator has changed servers by hand. A vanished replica that returns with extra transactions also raises one,
 *       and so does a failover that has reported a possible loss.
 * </ol>
 */
public final class Findings {

    /** The leader may decide on a locked read that is this old. */
    private static final long READ_AGE_MILLIS = 1_500;

    private record Release(SimServer server, long clientGeneration, long time, SimServer.Transaction transaction) {}

    private final Simulation sim;
    private final List<Release> releases = new ArrayList<>();

    Findings(Simulation sim) {
        this.sim = sim;
    }

    void onAck(SimServer server, SimServer.Transaction transaction) {
        if (server.hasReleased(transaction) || sim.safety.isOnlyOnVanishedReplica(transaction)) {
            releases.add(new Release(server, server.clientGeneration(), sim.now(), transaction));
        }
    }

    /** Whether the published master lacks a released commit that this server still has. */
    public boolean hasLostCommits(SimServer server) {
        return lostOn(server).findAny().isPresent();
    }

    private Stream<Release> lostOn(SimServer server) {
        return releases.stream()
                .filter(each -> each.server == server
                        && server.has(each.transaction)
                        && !sim.master().has(each.transaction));
    }

    void onCommit(Command command, RegisteredCluster before) {
        for (SimServer server : sim.servers.all()) {
            NoLossProof earlier = before.roles().of(server.address()).noLossProof();
            NoLossProof proof = sim.cluster().roles().of(server.address()).noLossProof();
            if (proof.equals(earlier)) {
                continue;
            }
            checkFinding(server, proof.finding());
            if (proof instanceof NoLossProof.Refuted) {
                sim.check(
                        earlier instanceof NoLossProof.Refuted
                                || server.hasAcknowledgedAlone
                                || before.roles().all(ServerState::wasIgnoredByFailover).stream()
                                        .anyMatch(replica -> sim.cluster()
                                                .roles()
                                                .of(replica)
                                                .isDiverged())
                                || sim.operator.mustTidy
                                || wasReplacedWithoutProof(server)
                                || !server.status()
                                        .runId()
                                        .equals(before.roles()
                                                .of(server.address())
                                                .runId()),
                        "S6: " + server + " has released no commit, but raises an alarm");
            } else if (command instanceof Command.SetRoleState && earlier instanceof NoLossProof.UntilFenced) {
                sim.check(
                        !hasEvidence(server),
                        "S2: " + server + " shows that it has released commits, but gets " + proof);
            }
        }
        if (command instanceof Command.RecordLoss record) {
            sim.log.state().history().all().stream()
                    .filter(change -> change.revision().value() == record.revision())
                    .forEach(change -> checkFinding(
                            sim.servers.get(change.from()), record.loss().finding()));
        }
    }

    /** The ACKs of its commits may then have come from a replica that the failover has passed over. */
    private boolean wasReplacedWithoutProof(SimServer server) {
        return sim.log.state().history().lastReplacing(Simulation.ALIAS, server.address()).stream()
                .anyMatch(change ->
                        Step.first(Step.Type.DATA_LOSS, change.timeline()).isPresent()
                                && (!(change.outcomeAtPromotion() instanceof LossOutcome.Lost)
                                        || sim.safety.losses.lostBy(change) > 0));
    }

    private void checkFinding(SimServer server, LossFinding finding) {
        sim.check(
                finding != LossFinding.NOT_ACKNOWLEDGED || !hasLostCommits(server),
                "S2: released commits of " + server + " are called not acknowledged");
    }

    /** Whether a server counts a lost commit, and has had neither a restart, a reset nor a kill of clients since. */
    private boolean hasEvidence(SimServer server) {
        return server.status().hasCommitsWithAck()
                && lostOn(server)
                        .anyMatch(each -> server.hasReleased(each.transaction)
                                && each.clientGeneration == server.clientGeneration()
                                && sim.now() - each.time > READ_AGE_MILLIS);
    }
}

package io.heliograph.daemon.ha.reparent;

import io.heliograph.command.MissingSchemas;
import io.heliograph.command.Reparent;
import io.heliograph.command.Step;
import io.heliograph.daemon.db.GtidSet;
import io.heliograph.daemon.db.ServerStatus;
import io.heliograph.daemon.ha.explain.SchemaText;
import io.heliograph.daemon.ha.explain.TimelineText;
import io.heliograph.daemon.ha.model.Moment;
import io.heliograph.daemon.ha.topology.DataLoss;
import io.heliograph.daemon.ha.topology.Durability;
import io.heliograph.daemon.ha.topology.Prerequisites;
import io.heliograph.daemon.ha.topology.Replicas;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a failover says about its old master: whether that is fenced, and what is lost. <b>A total needs proof of when
 * the old master stopped accepting writes.</b>
 */
final class LossReport {

    /** The old master has accepted no write for {@code ageMillis}. */
    private record Fence(long ageMillis, String proof) {}

    private final Round round;
    private final Reparent reparent;
    private final HostPort master;

    LossReport(Round round) {
        this.round = round;
        this.reparent = round.reparent();
        this.master = reparent.from();
    }

    /** Valid once the receivers are stopped. */
    Step fencedStep() {
        String receivers = TimelineText.receiversStopped(master, round.attempt().pendingFence);
        if (isProvenLossless() || isSeenReadOnly()) {
            return round.step(Step.Type.FENCED, receivers);
        }
        return fence().map(fence -> round.step(Step.Type.FENCED, fence.proof() + "; " + receivers))
                .orElse(round.step(Step.Type.NOT_FENCED, TimelineText.mayStillAcceptWrites(master, receivers)));
    }

    /** What the new master lacks, as far as any node has seen; empty if nothing is lost. */
    String describe(HostPort candidate) {
        ServerStatus promoted = round.at(candidate).server().withoutRelayLog();
        GtidSet lost = round.loss().transactions(promoted);
        for (HostPort server : round.view().reachable()) {
            lost = lost.union(round.at(server)
                    .server()
                    .retrieved()
                    .subtract(round.at(server).errant())
                    .subtract(promoted.retrieved()));
        }
        List<String> parts = new ArrayList<>();
        boolean isOldMasterComplete = isSeenReadOnly() && Durability.isMasterIntact(round.cluster(), round.view());
        // the loss of an asynchronous cluster is given as a period, unless the old master is back
        if (!isProvenLossless()
                && !isOldMasterComplete
                && (isSeenReadOnly() || reparent.semiSync().requiredAcks() > 0)) {
            parts.add(TimelineText.LOSS_UNKNOWN);
        }
        if (!lost.isEmpty()) {
            parts.add(TimelineText.lostTransactions(candidate, lost.sizeText(), master, lost, isProvenLossless()));
        }
        if (!isProvenLossless() && !isSeenReadOnly()) {
            parts.add(fence().map(fence -> total(fence, promoted))
                    .orElse(TimelineText.lostWithoutFence(
                            round.loss().millis(promoted).map(DataLoss::seconds).orElse(null))));
        }
        new Prerequisites(round.cluster(), round.view())
                .hidingLossOn(candidate)
                .forEach(each -> parts.add(TimelineText.lostUnseen(each.server(), each.finding())));
        MissingSchemas missing = round.cluster().roles().of(candidate).missingSchemas();
        if (missing.excludesServer()) {
            parts.add(TimelineText.lostUnseen(candidate, SchemaText.lacks(missing)));
        }
        return String.join("; ", parts);
    }

    private String total(Fence fence, ServerStatus promoted) {
        return round.loss()
                .millisUntil(fence.ageMillis(), promoted)
                .map(millis -> TimelineText.lostAtMost(DataLoss.seconds(millis), fence.proof()))
                .orElse(TimelineText.LOST_UNKNOWN_PERIOD);
    }

    /** The earliest proof that no probe has contradicted since. */
    private Optional<Fence> fence() {
        Moment now = round.now().monotonic();
        Stream<Fence> byHook = round.attempt().hooks().fencedAt(reparent, now).stream()
                .map(at -> new Fence(now.since(at).toMillis(), TimelineText.FENCED_BY_HOOK));
        Stream<Fence> byPort = Stream.ofNullable(round.attempt().refusingSince)
                .map(at -> new Fence(now.since(at).toMillis(), TimelineText.portRefused(master)));
        return Stream.concat(byHook, byPort)
                .filter(fence -> !round.isReachable(master)
                        && round.loss().positions().stream().allMatch(seen -> seen.ageMillis() >= fence.ageMillis()))
                .max(Comparator.comparingLong(Fence::ageMillis));
    }

    /** Whether the leader has read the old master, and no client writes there. */
    boolean isSeenReadOnly() {
        return round.isReachable(master)
                && !round.at(master).writable()
                && !round.attempt().hasPrivilegedUsers
                && round.attempt().errorOf(master).isEmpty()
                && !round.probes().get(master).bypassesReadOnly();
    }

    /**
     * Whether semi-sync has fenced the old master, and the candidate has every acknowledged write. A forced failover
     * waits for neither.
     */
    boolean isProvenLossless() {
        return reparent.kind() != Reparent.Kind.FORCED_FAILOVER
                && reparent.semiSync().requiredAcks() > 0
                && Replicas.haveEveryAcknowledgedWrite(round.cluster(), round.view());
    }
}

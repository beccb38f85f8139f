package io.heliograph.failover.sim;

import io.heliograph.command.failover.Rebuild;
import io.heliograph.failover.db.CopyFacts;
import io.heliograph.failover.db.CopyFacts.LastClone;
import io.heliograph.failover.db.CopyResult;
import io.heliograph.failover.db.GtidSet;
import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.model.RebuildJob;
import io.heliograph.failover.model.SaveResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The clone plugin and the two hooks of a rebuild. A copy outlives the node that has started it, and fails if its
 * recipient restarts, or its donor is lost. {@link Erasures} checks each erasure.
 */
public final class SimRebuilds {

    static final long BYTES = 100 << 20;
    private static final long RESTART_MILLIS = 1_000;

    public long saveMillis = 300;
    public long copyMillis = 3_000;

    /** Whether mysqld restarts after a clone. */
    public boolean hasSupervisor = true;

    /** Whether a copy waits for a donor that it does not reach, as a clone does for minutes. */
    public boolean waitsForDonor;

    /** The last line of each save; empty if saves succeed. */
    public String saveFailure = "";

    /** Whether the hook gives MariaDB the donor's GTID history, and not only its position. */
    public boolean listsHistory = true;

    /** How the next copies end; {@code REFUSED} before the erasure, and {@code FAILED} after it. */
    public CopyResult.Kind outcome = CopyResult.Kind.COMPLETED;

    public final Set<SimServer> withoutPlugin = new HashSet<>();

    private final Simulation sim;
    private final List<Copy> copies = new ArrayList<>();
    private final Map<SimServer, LastClone> lastClones = new HashMap<>();
    private int files;

    /** One clone, or one process of the hook. */
    private final class Copy {
        final SimNode.Process process;
        final RebuildJob job;
        final SimServer recipient;
        final SimServer donor;
        final long cloneGeneration;
        Consumer<CopyResult> done;
        boolean isConfirmed;
        long erasedAt = -1;
        long recipientRun;
        long donorRun;
        long donorClients;
        long advancedAt;

        Copy(SimNode.Process process, RebuildJob job, Consumer<CopyResult> done) {
            this.process = process;
            this.job = job;
            this.done = done;
            this.recipient = sim.servers.get(job.server());
            this.donor = sim.servers.get(job.rebuild().plan().donor());
            this.cloneGeneration = recipient.cloneGeneration();
        }

        void respond(CopyResult.Kind kind, String message) {
            done.accept(new CopyResult(kind, message));
            done = result -> {};
        }

        void end(CopyResult.Kind kind, String message) {
            sim.trace("the copy to " + recipient + " ends: " + kind + " " + message);
            copies.remove(this);
            respond(kind, message);
        }

        boolean isKilled() {
            return job.isClone() && cloneGeneration != recipient.cloneGeneration();
        }

        boolean reachesDonor() {
            return donor.isRunning() && sim.servers.isConnected(recipient, donor);
        }
    }

    SimRebuilds(Simulation sim) {
        this.sim = sim;
    }

    CopyFacts facts(SimServer server) {
        LastClone last = lastClones.getOrDefault(server, LastClone.NONE);
        boolean isCloning = running(server)
                .filter(copy -> copy.job.isClone() && !copy.isKilled() && copy.recipientRun == server.run())
                .isPresent();
        return new CopyFacts(
                Long.toString(server.run()),
                server.transactions().isEmpty(),
                sim.catalogs.schemas(server),
                sim.catalogs.tables(server),
                sim.setup.canRebuild && !server.isMariaDb() && !withoutPlugin.contains(server),
                MissingPrivileges.NONE,
                MissingPrivileges.NONE,
                isCloning
                        ? new LastClone(
                                last.id(),
                                LastClone.State.RUNNING,
                                progress(server).bytes(),
                                BYTES,
                                "")
                        : last);
    }

    Rebuild.Progress progress(SimServer server) {
        return running(server)
                .map(copy -> new Rebuild.Progress(
                        BYTES * ((waitsForDonor ? copy.advancedAt : sim.now()) - copy.erasedAt) / copyMillis, BYTES))
                .orElse(Rebuild.Progress.NONE);
    }

    public boolean isCopying(SimServer server) {
        return running(server).isPresent();
    }

    private Optional<Copy> running(SimServer server) {
        return copies.stream()
                .filter(copy -> copy.recipient == server && copy.erasedAt >= 0)
                .findFirst();
    }

    /** Reads the binary log at once, and responds later. It skips what has been purged, without failing. */
    void save(SimNode node, RebuildJob job, Consumer<SaveResult> done) {
        SimServer server = sim.servers.get(job.server());
        if (!node.reaches(server)) {
            done.accept(SaveResult.failed("exit code 1: no connection"));
            return;
        }
        List<SimServer.Transaction> found = server.transactions().stream()
                .filter(each -> !server.hasPurged(each) && job.errant().contains(server.gtidOf(each)))
                .toList();
        sim.erasures.onSaved(found);
        SaveResult result = new SaveResult(
                node + ":/errant/" + ++files,
                found.stream().map(server::gtidOf).reduce(GtidSet.NONE, GtidSet::union),
                saveFailure);
        sim.after(saveMillis, () -> done.accept(result));
    }

    void copy(SimNode node, RebuildJob job, Consumer<CopyResult> done) {
        Copy copy = new Copy(node.process(), job, done);
        copies.add(copy);
        copy.process.confirm(job, mayErase -> {
            copy.isConfirmed = mayErase;
            if (!mayErase) {
                copy.end(CopyResult.Kind.OUTDATED, "superseded");
            }
        });
    }

    /** A clone that has begun does not notice that its connection is closed. */
    void cancel(SimNode.Process process, RebuildJob job) {
        for (Copy copy : List.copyOf(copies)) {
            if (copy.process == process && copy.job.equals(job)) {
                copy.respond(job.isClone() ? CopyResult.Kind.UNKNOWN : CopyResult.Kind.FAILED, "killed");
                copies.removeIf(each -> each == copy && !(job.isClone() && copy.erasedAt >= 0));
            }
        }
    }

    void tick() {
        for (Copy copy : List.copyOf(copies)) {
            if (copy.recipient.state() == SimServer.State.FROZEN) {
                continue;
            }
            if (copy.erasedAt >= 0) {
                advance(copy);
            } else if (copy.isConfirmed && (copy.job.isClone() || !isCopying(copy.recipient))) {
                begin(copy);
            }
        }
    }

    private void begin(Copy copy) {
        SimServer server = copy.recipient;
        Rebuild.Erasure erasure = Objects.requireNonNull(copy.job.rebuild().erasure());
        boolean isAsSeen = erasure.runId().isEmpty()
                ? server.state() == SimServer.State.KILLED
                : server.isRunning()
                        && !server.isWritable()
                        && GtidSet.parse(erasure.gtids())
                                .contains(server.status().allTransactions())
                        && (!copy.job.isClone()
                                || erasure.runId().equals(server.status().runId()));
        if (!isAsSeen || isCopying(server) || copy.isKilled()) {
            copy.end(CopyResult.Kind.OUTDATED, "the server has changed");
        } else if (!copy.reachesDonor() || outcome == CopyResult.Kind.REFUSED) {
            copy.end(CopyResult.Kind.REFUSED, "cannot log in to the donor");
        } else {
            sim.trace(server + " is erased");
            sim.erasures.onErase(server, copy.job.rebuild());
            sim.safety.onErased(server);
            server.erase(copy.job.isClone());
            copy.erasedAt = sim.now();
            copy.advancedAt = sim.now();
            copy.recipientRun = server.run();
            copy.donorRun = copy.donor.run();
            copy.donorClients = copy.donor.clientGeneration();
            recordClone(copy, LastClone.State.FAILED);
        }
    }

    private void advance(Copy copy) {
        SimServer server = copy.recipient;
        boolean hasCrashed = copy.job.isClone()
                ? !server.isRunning() || server.run() != copy.recipientRun
                : server.state() == SimServer.State.POWERED_OFF;
        if (waitsForDonor && !copy.reachesDonor() && !hasCrashed && !copy.isKilled()) {
            return;
        }
        copy.advancedAt = sim.now();
        if (hasCrashed || copy.isKilled()) {
            copy.end(copy.job.isClone() ? CopyResult.Kind.UNKNOWN : CopyResult.Kind.FAILED, "the connection is lost");
        } else if (!copy.reachesDonor()
                || copy.donor.run() != copy.donorRun
                || (!copy.job.isClone() && copy.donor.clientGeneration() != copy.donorClients)
                || isCopying(copy.donor)
                || outcome == CopyResult.Kind.FAILED) {
            copy.end(CopyResult.Kind.FAILED, "the donor is lost");
        } else if (sim.now() - copy.erasedAt >= copyMillis) {
            server.restartWithCopyOf(copy.donor, copy.job.isClone(), listsHistory);
            sim.catalogs.copy(copy.donor, server);
            sim.erasures.onCopied(server);
            recordClone(copy, LastClone.State.COMPLETED);
            copy.end(CopyResult.Kind.COMPLETED, "");
            if (copy.job.isClone()) {
                restartAfterClone(server);
            }
        }
    }

    private void restartAfterClone(SimServer server) {
        server.kill();
        sim.after(RESTART_MILLIS, () -> {
            if (hasSupervisor && server.state() == SimServer.State.KILLED) {
                server.restart(false);
            }
        });
    }

    private void recordClone(Copy copy, LastClone.State state) {
        if (copy.job.isClone()) {
            lastClones.put(
                    copy.recipient,
                    new LastClone(
                            Long.toString(copy.erasedAt),
                            state,
                            0,
                            BYTES,
                            state == LastClone.State.FAILED ? "it was interrupted" : ""));
        }
    }
}

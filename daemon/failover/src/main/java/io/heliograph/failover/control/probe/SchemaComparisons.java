package io.heliograph.failover.control.probe;

import io.heliograph.command.Command;
import io.heliograph.command.failover.MissingSchemas;
import io.heliograph.command.failover.RoleState;
import io.heliograph.failover.control.step.Call;
import io.heliograph.failover.control.step.Context;
import io.heliograph.failover.db.Inspection;
import io.heliograph.failover.db.Schemas;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.model.Moment;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * On the leader, compares the schema names of each replica that has entered service with those of the master, and
 * records the {@link MissingSchemas} in the log. A replica has entered service if the log has no result for its
 * process, or if its replication was stopped, as for loading a dump.
 *
 * <p>The order of the reads keeps a concurrent {@code CREATE DATABASE} or {@code DROP DATABASE} from excluding a
 * replica:
 *
 * <ol>
 *   <li>list the master's schemas;
 *   <li>list the replica's, once it has applied all that the master had then;
 *   <li>if any is missing, list the master's again. If a schema was created or dropped meanwhile, repeat from step 2.
 * </ol>
 */
final class SchemaComparisons {
    /** On a master whose schemas change all the time, one counts as missing if it was in each of this many passes. */
    private static final int MAX_PASSES = 10;

    /**
     * In probe intervals: after a failed read, and while a replica is excluded, so that a repair ends the exclusion.
     */
    private static final int RETRY_INTERVALS = 10;

    /** In probe intervals, while the admin user cannot see all schemas. */
    private static final int AWAIT_GRANT_INTERVALS = 60;

    /** A comparison is void when any of these changes. */
    private record Scope(long term, HostPort master, String runId) {}

    private final String alias;
    private final Context context;
    private final Supplier<Duration> probeInterval;
    private final Map<HostPort, Comparison> running = new HashMap<>();

    SchemaComparisons(String alias, Context context, Supplier<Duration> probeInterval) {
        this.alias = alias;
        this.context = context;
        this.probeInterval = probeInterval;
    }

    /** Call for each successful periodic probe, while the master is writable. */
    void onProbe(RegisteredCluster cluster, HostPort server, ServerStatus status) {
        running.keySet().retainAll(cluster.servers());
        MissingSchemas recorded = cluster.roles().of(server).missingSchemas();
        if (!mayCompare(cluster, server)) {
            running.remove(server);
        } else if (status.sources().stream().noneMatch(source -> source.isStarted() || source.isApplying())) {
            running.remove(server);
            commit(cluster, server, recorded.outdated(), isDone -> {});
        } else if (recorded.runId().equals(status.runId()) && !recorded.excludesServer()) {
            running.remove(server);
        } else if (status.isReplicating()) {
            Scope scope = new Scope(context.leaderTerm(), cluster.master().address(), status.runId());
            running.compute(
                            server,
                            (unused, known) ->
                                    known != null && known.scope.equals(scope) ? known : new Comparison(server, scope))
                    .advance(status);
        }
    }

    private boolean mayCompare(RegisteredCluster cluster, HostPort server) {
        return context.isLeader()
                && !cluster.isReparenting()
                && !context.state().isPausedByRestore()
                && !server.equals(cluster.master().address())
                && !cluster.roles().isOutOfService(server)
                && cluster.monitoring()
                        .filter(each -> each.servers()
                                .containsAll(List.of(server, cluster.master().address())))
                        .isPresent();
    }

    private void commit(RegisteredCluster cluster, HostPort server, MissingSchemas result, Consumer<Boolean> then) {
        RoleState next = cluster.roles().with(server, its -> its.withMissingSchemas(result));
        if (next.equals(cluster.roles())) {
            then.accept(true);
        } else {
            context.call(
                    new Call.Commit(
                            new Command.SetRoleState(alias, cluster.revision().value(), next)),
                    done -> then.accept(done.value()));
        }
    }

    /** The comparison of one process of a replica. Between its calls, it waits for the replica's next probe. */
    private final class Comparison {
        private final HostPort server;
        private final Scope scope;

        /** The last listing of the master; null before step 1. */
        private @Nullable Schemas ofMaster;

        /** The schemas that were in every listing of the master, and in none of the replica. */
        private Set<String> suspects = new HashSet<>();

        private int passes;
        private boolean isBusy;
        private @Nullable Moment notBefore;

        Comparison(HostPort server, Scope scope) {
            this.server = server;
            this.scope = scope;
        }

        void advance(ServerStatus replica) {
            if (isBusy || !context.hasCome(notBefore)) {
                return;
            }
            if (ofMaster == null) {
                read(scope.master(), first -> {
                    if (!first.isDdlRunning()) {
                        ofMaster = first;
                        suspects = new HashSet<>(first.names());
                        readReplica(first);
                    }
                });
            } else if (!replica.needsAnyOf(ofMaster.after().position())) {
                readReplica(ofMaster);
            }
        }

        private void readReplica(Schemas earlier) {
            read(server, own -> {
                if (own.before().needsAnyOf(earlier.after().position())
                        || !own.after().runId().equals(scope.runId())) {
                    return;
                }
                suspects.removeAll(own.names());
                if (suspects.isEmpty()) {
                    conclude();
                } else {
                    read(scope.master(), later -> confirm(earlier, later));
                }
            });
        }

        private void confirm(Schemas earlier, Schemas later) {
            suspects.retainAll(later.names());
            if (later.isDdlRunning()) {
                return;
            }
            ofMaster = later;
            passes++;
            boolean isUnchanged =
                    later.ddlCount() == earlier.ddlCount() && later.after().isSameRun(earlier.before());
            if (isUnchanged || suspects.isEmpty() || passes >= MAX_PASSES) {
                conclude();
            }
        }

        private void conclude() {
            RegisteredCluster cluster = currentCluster().orElseThrow();
            isBusy = true;
            commit(
                    cluster,
                    server,
                    cluster.roles().of(server).missingSchemas().compared(scope.runId(), suspects),
                    isDone -> restartAfter(isDone ? RETRY_INTERVALS : 0));
        }

        private void read(HostPort from, Consumer<Schemas> then) {
            isBusy = true;
            context.call(new Call.Inspect<>(alias, from, new Inspection.ReadSchemas()), result -> {
                isBusy = false;
                Schemas schemas = result.value().value();
                if (schemas == null
                        || currentCluster().isEmpty()
                        || (from.equals(scope.master()) && !schemas.after().isWritable())) {
                    restartAfter(RETRY_INTERVALS);
                } else if (!schemas.isComplete()) {
                    restartAfter(AWAIT_GRANT_INTERVALS);
                } else {
                    then.accept(schemas);
                }
            });
        }

        private void restartAfter(int intervals) {
            isBusy = false;
            ofMaster = null;
            passes = 0;
            notBefore = context.moment().plus(probeInterval.get().multipliedBy(intervals));
        }

        /** Empty if this comparison is void. */
        private Optional<RegisteredCluster> currentCluster() {
            return context.state()
                    .clusters()
                    .get(alias)
                    .filter(cluster -> equals(running.get(server))
                            && mayCompare(cluster, server)
                            && scope.term() == context.leaderTerm()
                            && scope.master().equals(cluster.master().address()));
        }
    }
}

package io.heliograph.daemon.moves;

import io.heliograph.command.Move;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.topology.Observation;
import io.heliograph.daemon.topology.Observer;
import io.heliograph.db.DatabaseProbe;
import io.heliograph.db.ServerError;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.fsm.ReplicatedState;
import io.heliograph.net.HostPort;
import io.heliograph.raft.ReplicatedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shuts out a master that the leader does not reach, and that may still work for others: with asynchronous replication, nothing else keeps
 * applications from writing there. Each node sees to its own data centre. Its stores must have empty keys; and if this node reaches the
 * master, it makes it read-only.
 */
final class OldMaster {

    private static final Logger LOG = LoggerFactory.getLogger(OldMaster.class);
    /** An older answer does not mean that it still responds. */
    private static final Duration RECENT = Duration.ofSeconds(1);

    private static final Duration TIMEOUT = Duration.ofMillis(500);

    /**
     * What the leader asks.
     *
     * @param move log index of the command that began the failover
     */
    private record Question(String alias, long move) {}

    private final ReplicatedLog log;
    private final Supplier<ReplicatedState> state;
    private final Observer observer;
    private final @Nullable DatabaseProbe probe;
    private final Function<RegisteredCluster, List<String>> undelivered;
    private final ExecutorService threads;
    private final GroupQuery<Question, String> query;
    /** Failovers whose old master this node has begun to close. */
    private final Set<Long> closing = ConcurrentHashMap.newKeySet();

    OldMaster(
            ReplicatedLog log,
            Supplier<ReplicatedState> state,
            Observer observer,
            @Nullable DatabaseProbe probe,
            Function<RegisteredCluster, List<String>> undelivered,
            ExecutorService threads) {
        this.log = log;
        this.state = state;
        this.observer = observer;
        this.probe = probe;
        this.undelivered = undelivered;
        this.threads = threads;
        this.query = new GroupQuery<>(
                log,
                "shut-out",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                question -> CompletableFuture.completedFuture(shutOutHere(question)));
    }

    /** Asks all nodes that respond. Returns what is still open; empty if nothing is. */
    String shutOut(String alias, Move move) {
        return query.askResponsive(new Question(alias, move.id()), TIMEOUT).join().values().stream()
                .flatMap(Optional::stream)
                .filter(open -> !open.isEmpty())
                .findFirst()
                .orElse("");
    }

    private Optional<RegisteredCluster> closing(Question question) {
        return state.get()
                .clusters()
                .get(question.alias())
                .filter(cluster -> cluster.isClosing()
                        && Objects.requireNonNull(cluster.moveOrNull()).id() == question.move());
    }

    private String shutOutHere(Question question) {
        String self = log.status().self();
        RegisteredCluster cluster = closing(question).orElse(null);
        if (cluster == null) {
            return self + " does not know of the failover yet";
        }
        HostPort master = cluster.master().address();
        Observation seen = observer.report(cluster.alias()).get(master);
        if (seen != null && seen.isSeen() && seen.writable() && seen.ageMillis() < RECENT.toMillis()) {
            if (closing.add(question.move())) {
                threads.execute(() -> close(question, cluster, master));
            }
            return self + " makes " + master + " read-only";
        }
        List<String> open = undelivered.apply(cluster);
        return open.isEmpty()
                ? ""
                : open.stream().collect(Collectors.joining(", ", "the store ", " of " + self + " still names "))
                        + master;
    }

    private void close(Question question, RegisteredCluster cluster, HostPort master) {
        DatabaseProbe open = probe;
        if (open == null) {
            return;
        }
        try (MovingServers servers =
                new MovingServers(open, observer, threads, true, () -> null).add(List.of(master), Set.of())) {
            Map<HostPort, Observation> view = servers.view(cluster, servers.ask(Set.of(master), new HashMap<>()));
            if (view.containsKey(master) && view.get(master).writable()) {
                MovingServer server = servers.get(master);
                server.changeWhile(() -> closing(question).isPresent());
                server.shut();
                LOG.warn("{}, which the leader does not reach, is read-only now", master);
            }
        } catch (ServerError | IOException e) {
            LOG.warn("Cannot make {} read-only: {}", master, e.getMessage());
            closing.remove(question.move());
        }
    }
}

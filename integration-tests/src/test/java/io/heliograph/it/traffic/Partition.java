package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.HaProxy;
import io.heliograph.it.traffic.Application.Acknowledged;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the master's data centre off together with its clients, in the cluster of {@link Endurance}. The isolated master
 * may then release commits, which means that it reports success without an ACK. The run compares what the clients were
 * told with Heliograph's finding about the old master's extra transactions.
 */
final class Partition implements AutoCloseable {

    /** What happens to the commits that wait on the isolated master. */
    enum Kind {
        /** The clients hang up after the socket timeout of the guide for applications. */
        PLAIN("not-acknowledged", Duration.ofSeconds(8), Duration.ZERO),
        /** Connector/J sends {@code KILL QUERY}, which releases commits on MariaDB. */
        QUERY_TIMEOUT("possibly-acknowledged", Duration.ZERO, Duration.ofSeconds(2)),
        /** A clean shutdown releases commits on MySQL, and the restart erases the evidence. */
        SHUTDOWN("unknown", Duration.ZERO, Duration.ZERO);

        private final String finding;
        private final Duration socketTimeout;
        private final Duration queryTimeout;

        Kind(String finding, Duration socketTimeout, Duration queryTimeout) {
            this.finding = finding;
            this.socketTimeout = socketTimeout;
            this.queryTimeout = queryTimeout;
        }

        static Kind parse(String option) {
            return valueOf(option.toUpperCase(Locale.ROOT).replace('-', '_'));
        }
    }

    private static final int CLIENTS_PER_ROUTE = 8;
    private static final int PROXY_PORT = 3308;

    /** The documented ten seconds until HAProxy's quorum check disconnects the clients, with a margin. */
    private static final Duration QUORUM_CHECK_BOUND = Duration.ofSeconds(15);

    /** Long enough to show a loss beyond {@link #QUORUM_CHECK_BOUND}. */
    private static final Duration CUT_TIME = Duration.ofSeconds(25);

    /** Longer than the leader needs to start an automatic rebuild. */
    private static final Duration REBUILD_DELAY = Duration.ofSeconds(10);

    /** The primary key of an inserted row, in a decoded binary log. */
    private static final Pattern SAVED_ROW = Pattern.compile("### +@1=(\\d+)\\s+### +@2=(\\d+)");

    private final Kind kind;
    private final Endurance endurance;
    private final HeliographPractice heliograph;
    private final Links links;
    private final DataCentre old;
    private final List<Application> direct;
    private final List<Application> proxied;
    private final List<String> problems = new ArrayList<>();
    private final @Nullable HaProxy proxy;
    private long cutMicros;

    /** Starts the clients. A query timeout can cause a growing loss, so that run also measures the quorum check. */
    Partition(Kind kind, Endurance endurance, HeliographPractice heliograph, Links links) throws IOException {
        this.kind = kind;
        this.endurance = endurance;
        this.heliograph = heliograph;
        this.links = links;
        old = endurance.master();
        direct = startClients(100, old.database().address());
        String address = DataCentre.host(old.number()) + ":" + PROXY_PORT;
        proxy = kind == Kind.QUERY_TIMEOUT
                ? Recipes.startProxyWithQuorumCheck(old, heliograph.cliDirectory(), address)
                : null;
        proxied = proxy == null ? List.of() : startClients(200, address);
    }

    private List<Application> startClients(int firstId, String address) {
        return IntStream.range(firstId, firstId + CLIENTS_PER_ROUTE)
                .mapToObj(id -> Application.withConnectorJ(id, address, kind.socketTimeout, kind.queryTimeout))
                .toList();
    }

    private List<Application> clients() {
        return Stream.concat(direct.stream(), proxied.stream()).toList();
    }

    /** Returns whether the finding is true, every missing row was saved, and the cluster has healed. */
    boolean run() throws IOException, SQLException {
        return endurance.complete(this::runSteps) && report();
    }

    private void runSteps() throws IOException, SQLException {
        // a commit that its client never cancels would hold back all later commits
        endurance.stopApplications();
        endurance.awaitWrites(clients());
        awaitRedundancy();
        cutMicros = Application.now();
        endurance.cutOffMaster();
        if (kind == Kind.SHUTDOWN) {
            shutDownOldMaster();
        }
        endurance.await("the end of the partition", () -> hasPassed(CUT_TIME, cutMicros));
        links.heal();
        // the clients keep writing, because the fence must not release their commits either
        endurance.await("the finding", () -> !finding().isEmpty());
        endurance.await("the fence", this::isOldMasterReadOnly);
        clients().forEach(Application::close);
        if (!finding().equals(kind.finding)) {
            throw new IllegalStateException("the finding is " + finding() + " instead of " + kind.finding);
        }
        if (kind == Kind.QUERY_TIMEOUT) {
            respondToAlarm();
        }
        awaitRedundancy();
    }

    private void awaitRedundancy() {
        endurance.await("full redundancy", () -> heliograph.isFullyRedundant(endurance.masterServer()));
    }

    /** MySQL releases its commits only if it counts no replica. The supervisor starts the server again. */
    private void shutDownOldMaster() throws SQLException {
        // by default, the connections to the replicas time out after about 15 minutes
        setTcpRetries(4);
        endurance.await("the old master to count no replica", () -> old.query(
                        "show global status like 'Rpl_semi_sync_%_clients'", "Value")
                .equals("0"));
        setTcpRetries(15);
        old.run("shutdown");
        endurance.await("the restart of the old master", this::isOldMasterReadOnly);
    }

    private void setTcpRetries(int count) {
        List<String> command = new ArrayList<>(old.inside());
        command.addAll(List.of("sh", "-c", "echo " + count + " >/proc/sys/net/ipv4/tcp_retries2"));
        Commands.run(command);
    }

    private boolean isOldMasterReadOnly() {
        try {
            return old.query("select @@global.read_only as value", "value").equals("1");
        } catch (SQLException e) {
            return false;
        }
    }

    /** The alarm must last, and the old master must keep its rows, until the operator acts. */
    private void respondToAlarm() {
        endurance.await("the critical condition lost-writes", this::hasAlarm);
        long since = Application.now();
        endurance.await("the time in which a rebuild would start", () -> hasPassed(REBUILD_DELAY, since));
        if (!heliograph.lastRebuild(old).isMissingNode()) {
            throw new IllegalStateException("the old master is rebuilt automatically");
        }
        if (!hasAlarm()) {
            throw new IllegalStateException("lost-writes has ended without the operator");
        }
        System.out.println(heliograph.statusAndTimelines());
        heliograph.command("acknowledge", "orders");
        heliograph.command("rebuild", "orders", old.database().address(), "--yes");
    }

    private static boolean hasPassed(Duration time, long sinceMicros) {
        return Duration.of(Application.now() - sinceMicros, ChronoUnit.MICROS).compareTo(time) >= 0;
    }

    /** Empty until the leader has compared the old master with the new master. */
    private String finding() {
        return heliograph
                .history(endurance.master())
                .at("/0/measuredLoss/finding")
                .asText("");
    }

    private boolean hasAlarm() {
        for (JsonNode condition : heliograph.cluster(endurance.master()).path("conditions")) {
            if (condition.path("name").asText().equals("lost-writes")) {
                return condition.path("severity").asText().equals("critical");
            }
        }
        return false;
    }

    // ---- the result

    /** An acknowledged row that the new master lacks. */
    private record Missing(long key, Duration afterCut) {}

    private boolean report() throws IOException, SQLException {
        Set<Long> kept = endurance.master().rows().stream()
                .map(row -> Evidence.key(row.centre(), row.number()))
                .collect(Collectors.toSet());
        List<Missing> missing = new ArrayList<>();
        if (proxy != null) {
            missing.addAll(findMissing("behind the quorum check", proxied, kept));
            require(
                    latest(missing).compareTo(QUORUM_CHECK_BOUND) <= 0,
                    "the quorum check has not ended the loss within " + QUORUM_CHECK_BOUND.toSeconds() + " s");
        }
        missing.addAll(findMissing("without a proxy", direct, kept));

        // the old master has been rebuilt, so only the files can have the missing rows
        Set<Long> saved = savedRows();
        long unsaved =
                missing.stream().filter(row -> !saved.contains(row.key())).count();
        require(unsaved == 0, "missing rows are neither on the old master nor in the saved transactions");
        require(!saved.isEmpty(), "no transaction of the old master was saved");
        if (kind == Kind.PLAIN) {
            require(missing.isEmpty(), "acknowledged rows are missing, but the finding is " + kind.finding);
        } else {
            require(!missing.isEmpty(), "the fault has released no commit, so the run proves nothing");
        }
        String finding = finding();
        require(finding.equals(kind.finding), "the finding has changed since the old master's return");
        require(!hasAlarm(), "the cluster has the condition lost-writes");
        require(endurance.compareChecksums(), "the checksums differ");

        problems.forEach(problem -> System.out.println("problem: " + problem));
        System.out.printf(
                "finding=%s missing=%d saved=%d unsaved=%d problems=%d%n",
                finding, missing.size(), saved.size(), unsaved, problems.size());
        return problems.isEmpty();
    }

    /** Also prints one line about these clients. */
    private List<Missing> findMissing(String title, List<Application> applications, Set<Long> kept) {
        List<Missing> missing = new ArrayList<>();
        for (Application application : applications) {
            for (Acknowledged row : application.acknowledged()) {
                long key = Evidence.key(application.id(), row.number());
                if (!kept.contains(key)) {
                    missing.add(new Missing(key, Duration.of(row.atMicros() - cutMicros, ChronoUnit.MICROS)));
                }
            }
        }
        System.out.printf(
                "%d clients %s: %d acknowledged rows are missing%s%n",
                applications.size(),
                title,
                missing.size(),
                missing.isEmpty() ? "" : ", the last from " + latest(missing).toMillis() + " ms after the cut");
        return missing;
    }

    private static Duration latest(List<Missing> rows) {
        return rows.stream().map(Missing::afterCut).max(Duration::compareTo).orElse(Duration.ZERO);
    }

    private Set<Long> savedRows() throws IOException {
        Set<Long> keys = new HashSet<>();
        for (Path file : heliograph.savedFiles()) {
            SAVED_ROW
                    .matcher(old.database().decode(file))
                    .results()
                    .forEach(row ->
                            keys.add(Evidence.key(Integer.parseInt(row.group(1)), Integer.parseInt(row.group(2)))));
        }
        return keys;
    }

    private void require(boolean condition, String problem) {
        if (!condition) {
            problems.add(problem);
        }
    }

    @Override
    public void close() {
        if (proxy != null) {
            proxy.close();
        }
    }
}

package io.heliograph.it.faults;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.TestCredentials;
import io.heliograph.it.faults.Violation.Category;
import io.heliograph.it.servers.TestDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Runs daemons under load, injects faults and checks the result. {@code integration-tests/faults.sh} starts it. */
public final class FaultRun implements AutoCloseable {
    static final Duration ELECTION_TIMEOUT = Duration.ofMillis(750);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration MEMBER_CHANGE_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration HEALED_LOAD = Duration.ofSeconds(3);
    private static final int MAX_SHOWN = 20;

    private final Options options;
    private final long origin = System.nanoTime();
    private final LongSupplier clock;
    private final Findings findings = new Findings();
    private final Client client;
    private final Network network;
    private final Timeline timeline;
    private final Absences absences;
    private final Cuts cuts;
    private final FaultStores stores;
    private final Group group;
    private final History history;
    private final Requests requests;
    private final MasterChangeLog changes = new MasterChangeLog(findings);

    private FaultRun(Options options) {
        this.options = options;
        clock = () -> System.nanoTime() - origin;
        List<String> ids = options.nodeIds();
        network = options.namespaces() == null
                ? new LoopbackNetwork(ids)
                : new NamespaceNetwork(options.namespaces(), ids);
        client = createDeployment(options.directory(), ids);
        stores = new FaultStores(
                network, ids, id -> FaultNode.data(options.directory().resolve(id)), findings);
        timeline = new Timeline(clock, new TreeSet<>(ids.subList(0, options.nodes())));
        absences = new Absences(clock, ids);
        cuts = new Cuts(network, timeline, absences);
        group = new Group(
                ids.stream()
                        .map(id -> new FaultNode(
                                id, options.directory().resolve(id), network, timeline, absences, findings, stores))
                        .toList(),
                options.nodes(),
                client);
        history = new History(options.directory().resolve("history.jsonl"));
        requests = new Requests(client, history, timeline, findings, clock);
    }

    /** Exit codes: 0 if all checks passed, 1 if one failed, 2 for invalid arguments. */
    public static void main(String[] arguments) throws Exception {
        Options options;
        try {
            options = Options.parse(arguments);
        } catch (IllegalArgumentException e) {
            System.err.println("faults: " + e.getMessage());
            System.exit(2);
            return;
        }
        int status;
        try (FaultRun run = new FaultRun(options)) {
            status = run.run();
        }
        if (status == 0 && !options.keep()) {
            TestDirectory.delete(options.directory());
        }
        System.exit(status);
    }

    /** Creates certificates and tokens for all nodes. Returns a client that uses them. */
    private Client createDeployment(Path directory, List<String> ids) {
        List<String> command = new ArrayList<>(
                List.of("init", "--group", "faults", "--directory", directory.toString(), "--data-dir", "data"));
        for (String id : ids) {
            Network.Endpoint endpoint = network.endpoint(id);
            String raft = endpoint.raft();
            int colon = raft.lastIndexOf(':') + 1;
            int http = URI.create(endpoint.http()).getPort();
            command.add(id + "=" + raft.substring(0, colon) + http + "," + raft.substring(colon));
        }
        CliResult result = Distribution.cli(command);
        if (result.exitCode() != 0) {
            throw new IllegalStateException("heliograph init failed: " + result.stderr());
        }
        Path files = directory.resolve("cli");
        try {
            return new Client(
                    TestCredentials.trust(files.resolve("ca.pem")),
                    Files.readString(files.resolve("admin.token")).strip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private int run() throws InterruptedException {
        System.out.println(network.describe());
        startGroup();
        Monitor monitor = new Monitor(group, client, changes, timeline, absences, findings);
        Workload workload = new Workload(requests, group::active, options.seed(), clock);
        monitor.start();
        stores.startWatching();
        workload.start();
        Random random = new Random(options.seed());
        Faults faults = new Faults(group, cuts, client, requests, random, network, stores);
        int count;
        Path log = options.directory().resolve("nemesis.log");
        try (Nemesis nemesis = new Nemesis(random, faults, options.kinds(), clock, history::committed, log)) {
            nemesis.runUntil(clock.getAsLong() + options.duration().toNanos());
            count = nemesis.count();
            System.out.println("faults: " + nemesis.summary());
        }
        cuts.heal();
        faults.unfinishedMemberChange(MEMBER_CHANGE_TIMEOUT).ifPresent(text -> findings.add(Violation.other(text)));
        TimeUnit.NANOSECONDS.sleep(HEALED_LOAD.toNanos());
        workload.stop();
        monitor.stop();
        long until = clock.getAsLong();
        check();
        return report(count, until);
    }

    private void startGroup() throws InterruptedException {

        group.active().forEach(node -> node.configure(group.activeIds(), ELECTION_TIMEOUT));
        group.active().get(0).bootstrap();
        group.active().forEach(group::launch);
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        for (String alias : Workload.ALIASES) {
            while (!requests.register(group.active().get(0), alias).join().isCommitted()) {
                if (System.nanoTime() > deadline) {
                    throw new IllegalStateException("no write was committed within " + START_TIMEOUT.toSeconds()
                            + " s; last log lines:\n" + group.active().get(0).lastLines());
                }
                TimeUnit.MILLISECONDS.sleep(100);
            }
        }
    }

    private void check() throws InterruptedException {
        Convergence convergence = new Convergence(group, client, requests, findings);
        convergence.awaitConvergence();
        convergence.awaitStores(stores);
        stores.stopWatching();
        List<FinalState> states = convergence.collectStates();
        states.forEach(state -> changes.add(state.node(), state.changes()));
        CheckerInput input = new CheckerInput(history.all(), states, changes.all(), changes.completeFrom());
        Checker.check(input).forEach(findings::add);
        for (FaultNode node : group.all()) {
            SupersededCheck superseded = new SupersededCheck(history.all(), absences.of(node.id()));
            System.out.printf("stores: %d masters were superseded while %s was away%n", superseded.size(), node);
            superseded.check(stores.viewsOf(node.id()), origin).forEach(findings::add);
        }
    }

    private int report(int faults, long until) {
        List<Violation> all = findings.all();
        all.stream().limit(MAX_SHOWN).forEach(System.out::println);
        if (all.size() > MAX_SHOWN) {
            System.out.println("and " + (all.size() - MAX_SHOWN) + " more");
        }
        List<Operation> writes =
                history.all().stream().filter(Operation::isWrite).toList();
        List<Long> acknowledged = writes.stream()
                .filter(Operation::isCommitted)
                .map(Operation::end)
                .toList();
        long unknown = writes.stream()
                .filter(write -> write.outcome() == Operation.Outcome.UNKNOWN)
                .count();
        if (!all.isEmpty()) {
            System.out.printf(
                    "%d violations; seed %d; history, nemesis log and daemon logs are in %s%n",
                    all.size(), options.seed(), options.directory());
        }
        Timeline.Interval gap = timeline.longestWithout(acknowledged, until);
        System.out.printf(
                Locale.ROOT,
                "longest without an acknowledged write while a majority was up and connected: %.1f to %.1f s%n",
                gap.from() / 1e9,
                gap.to() / 1e9);
        System.out.printf(
                Locale.ROOT,
                "acknowledged=%d unknown=%d lost=%d divergent=%d faults=%d store-views=%d longest-unavailable=%.1fs%n",
                acknowledged.size(),
                unknown,
                findings.count(Category.LOST),
                findings.count(Category.DIVERGENT),
                faults,
                stores.views(),
                gap.length() / 1e9);
        return all.isEmpty() ? 0 : 1;
    }

    /** Kills all nodes and stops their stores. */
    @Override
    public void close() {
        group.all().forEach(FaultNode::kill9);
        stores.close();
        client.close();
        history.close();
        network.close();
    }
}

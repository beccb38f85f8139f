package io.heliograph.failover.topology;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.failover.db.Filters;
import io.heliograph.failover.db.Flavor;
import io.heliograph.failover.db.Prerequisite;
import io.heliograph.failover.db.Prerequisite.Use;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.explain.Advice;
import io.heliograph.failover.explain.SchemaText;
import io.heliograph.failover.explain.ServerClauses;
import io.heliograph.failover.model.Blocker;
import io.heliograph.failover.model.ClusterView;
import io.heliograph.failover.model.ProbeResult;
import io.heliograph.failover.model.ServerHistory;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Applies the table of {@link Prerequisite} to a monitored cluster. It adds the checks that compare servers to the
 * {@link ServerStatus#findings}. An unreachable master is judged by its last writable status. Any other unreachable
 * server violates nothing.
 */
public record Prerequisites(RegisteredCluster cluster, ClusterView view) {

    /** @param finding continues a sentence whose subject is the server */
    public record Violation(Prerequisite row, HostPort server, String finding) {

        public boolean rulesOut(Use use) {
            return row.ruledOut().contains(use);
        }

        /** The finding with its reason and remedy; continues a sentence whose subject is the server. */
        public String clause() {
            return row.explain(finding);
        }

        /** The server's address, followed by the {@link #clause}. */
        public String message() {
            return server + " " + clause();
        }

        public Blocker toBlocker() {
            return Blocker.about(kind(), server, clause());
        }

        public Blocker.Kind kind() {
            return row == Prerequisite.UNIQUE_IDENTITY
                    ? Blocker.Kind.DUPLICATE_SERVER_ID
                    : Blocker.Kind.UNMET_PREREQUISITE;
        }
    }

    /** All violations at one address, whatever the role of its server. */
    public List<Violation> of(HostPort server) {
        List<Violation> found = new ArrayList<>();
        twinOf(server).or(() -> otherAddressOf(server)).ifPresent(found::add);
        status(server).findings().forEach((row, finding) -> found.add(compared(new Violation(row, server, finding))));
        return found;
    }

    /** The violations that matter to automatic failover, in the order of the servers. */
    public List<Violation> relevant() {
        return servers()
                .flatMap(server -> of(server).stream())
                .filter(this::isRelevant)
                .toList();
    }

    /** The operator may run a replica with any settings if it is never promoted, and sends no ACKs. */
    private boolean isRelevant(Violation violation) {
        HostPort server = violation.server();
        return server.equals(master())
                || !cluster.policy().neverPromotes(server)
                || violation.row() == Prerequisite.UNIQUE_IDENTITY
                || violation.row() == Prerequisite.REPLICATION_AT_STARTUP
                || (violation.rulesOut(Use.ACKS) && status(server).maySendAcks());
    }

    public boolean rulesOut(Use use, HostPort server) {
        return rulingOut(use, server).findAny().isPresent();
    }

    public Stream<Violation> rulingOut(Use use, HostPort server) {
        return of(server).stream().filter(violation -> violation.rulesOut(use));
    }

    /** Why a candidate can lack writes of the master although it has their GTIDs. */
    public Stream<Violation> hidingLossOn(HostPort candidate) {
        return Stream.of(rulingOut(Use.NO_LOSS, master()), upstreamOf(candidate), rulingOut(Use.ACKS, candidate))
                .flatMap(violations -> violations);
    }

    /** The violations of the master, and of intermediate masters, that keep writes from reaching a replica. */
    public Stream<Violation> upstreamOf(HostPort replica) {
        HostPort source = view.get(replica).source();
        Stream<HostPort> intermediateMasters = source == null || source.equals(master())
                ? Stream.empty()
                : servers().filter(other -> !other.equals(master()) && Replicas.isDownstreamOf(source, other, view));
        return Stream.concat(
                rulingOut(Use.REPLACEMENT, master()), intermediateMasters.flatMap(other -> rulingOut(Use.ACKS, other)));
    }

    /** One condition for each reachable server whose violations rule something out. */
    public List<ActiveCondition> conditions() {
        return view.reachable().stream()
                .flatMap(server -> conditionOf(server).stream())
                .toList();
    }

    private Optional<ActiveCondition> conditionOf(HostPort server) {
        List<Violation> violations = of(server).stream()
                .filter(each -> !each.row().ruledOut().isEmpty() && isRelevant(each))
                .toList();
        List<String> facts = violations.stream()
                .map(each -> server + " " + each.row().withReason(each.finding()))
                .toList();
        return facts.stream()
                .findFirst()
                .map(first -> new ActiveCondition(
                                Condition.UNMET_PREREQUISITE,
                                server,
                                first,
                                Advice.correct(
                                        violations.stream().map(Violation::row).toList()))
                        .withFacts(facts.subList(1, facts.size())));
    }

    /** What the operator must do first if the copy would have MEMORY tables, and so become errant again. */
    public Optional<String> memoryTablesAfterRebuildOf(HostPort server) {
        // a server that does not replicate keeps the tables that the master has converted
        return Stream.of(master(), server)
                .filter(each -> each.equals(master()) || view.get(each).receiving())
                .flatMap(each -> of(each).stream())
                .filter(each -> each.row() == Prerequisite.NO_MEMORY_TABLES)
                .findFirst()
                .map(each -> SchemaText.convertBeforeRebuild(each.server(), each.finding()));
    }

    // ---- identity

    private boolean isMySql() {
        return cluster.monitoring().orElseThrow().kind() == Monitoring.Kind.MYSQL;
    }

    private Optional<Violation> otherAddressOf(HostPort server) {
        // during a reparent, a hook can reassign the master's virtual address to the candidate
        if (view.secondAddresses().isEmpty() || cluster.isChangingMaster() || !isMySql()) {
            return Optional.empty();
        }
        return servers()
                .filter(other -> server.equals(view.secondAddresses().get(other))
                        || other.equals(view.secondAddresses().get(server)))
                .findFirst()
                .map(other -> new Violation(Prerequisite.UNIQUE_IDENTITY, server, ServerClauses.secondAddress(other)));
    }

    /** Present if another server has the {@code server_id} or {@code server_uuid} of this replica. */
    public Optional<Violation> twinOf(HostPort server) {
        return twinsOf(server).stream()
                .findFirst()
                .map(twin -> new Violation(Prerequisite.UNIQUE_IDENTITY, server, ServerClauses.duplicateId(twin)));
    }

    /** The other servers that have the id of this replica, or had it when they last responded. */
    public List<HostPort> twinsOf(HostPort server) {
        ProbeResult replica = view.get(server);
        String id = replica.server().id();
        if (id.isEmpty() || server.equals(master()) || !isMySql()) {
            return List.of();
        }
        Divergence divergence = Divergence.of(cluster, view);
        List<HostPort> twins = new ArrayList<>();
        for (HostPort other : view.servers().keySet()) {
            // a server without a source may be the unreachable master, at another address
            String otherId = replica.source() == null || cluster.roles().isOutOfService(other)
                    ? view.get(other).server().id()
                    : divergence.idOf(other);
            if (!other.equals(server) && id.equals(otherId)) {
                twins.add(other);
            }
        }
        return twins;
    }

    // ---- filters of system schemas

    /** A filter of system schemas counts as any other filter, unless all servers that show their filters have it. */
    private Violation compared(Violation found) {
        return switch (found.row()) {
            case NO_SYSTEM_REPLICATION_FILTER ->
                unlessEqual(found, servers().filter(this::showsReplicationFilters), Prerequisite.NO_REPLICATION_FILTER);
            case NO_SYSTEM_BINLOG_FILTER ->
                unlessEqual(
                        found,
                        servers().filter(server -> Filters.isBinaryLogKnown(status(server))),
                        Prerequisite.NO_BINLOG_FILTER);
            default -> found;
        };
    }

    private Violation unlessEqual(Violation found, Stream<HostPort> others, Prerequisite stricter) {
        return others.filter(other ->
                        !found.finding().equals(status(other).findings().get(found.row())))
                .findFirst()
                .map(other -> new Violation(stricter, found.server(), ServerClauses.unlike(found.finding(), other)))
                .orElse(found);
    }

    private boolean showsReplicationFilters(HostPort server) {
        ServerStatus status = status(server);
        boolean isProbed = view.isReachable(server)
                || (server.equals(master()) && view.get(server).history().aliveMillis() < ServerHistory.NEVER);
        return isProbed
                && !status.id().isEmpty()
                && (!status.sources().isEmpty() || Flavor.ofId(status.id()).showsFiltersWithoutSource());
    }

    private ServerStatus status(HostPort server) {
        ProbeResult probe = view.get(server);
        return probe.isReachable() || !server.equals(master())
                ? probe.server()
                : probe.history().written();
    }

    private Stream<HostPort> servers() {
        return cluster.servers().stream();
    }

    private HostPort master() {
        return cluster.master().address();
    }
}

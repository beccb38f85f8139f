package io.heliograph.it.faults;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** Waits until the nodes converge after the last fault, and collects their final states. Threads: the caller's only. */
final class Convergence {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(30);
    private static final long POLL_MILLIS = 200;

    private final Group group;
    private final Client client;
    private final Requests requests;
    private final Findings findings;
    private Map<FaultNode, JsonNode> lastStatuses = Map.of();

    Convergence(Group group, Client client, Requests requests, Findings findings) {
        this.group = group;
        this.client = client;
        this.requests = requests;
        this.findings = findings;
    }

    /** Waits until there is a leader and all nodes have applied the same index. Then each node must commit a write. */
    void awaitConvergence() throws InterruptedException {
        awaitSameIndex();
        for (FaultNode node : running()) {
            boolean served = within(
                    TIMEOUT,
                    () -> requests.put(node, "faults/final/" + node + "-" + System.nanoTime())
                            .join()
                            .isCommitted());
            if (!served) {
                findings.add(Violation.other("no write through " + node + " was committed within " + TIMEOUT.toSeconds()
                        + " s after all faults ended"));
            }
        }
        awaitMembers();
        awaitSameIndex();
    }

    private List<FaultNode> running() {
        return group.active().stream().filter(FaultNode::isRunning).toList();
    }

    private void awaitSameIndex() throws InterruptedException {
        if (!within(TIMEOUT, this::hasConverged)) {
            running().forEach(FaultNode::dumpThreads);
            String seen = group.statuses().entrySet().stream()
                    .map(each -> "%s %s term %s commit %s applied %s state %s"
                            .formatted(
                                    each.getKey(),
                                    each.getValue().path("role").asText(),
                                    each.getValue().path("term"),
                                    each.getValue().path("commitIndex"),
                                    each.getValue().path("lastApplied"),
                                    each.getValue().path("stateDigest").asText()))
                    .collect(Collectors.joining("; "));
            findings.add(Violation.other(
                    "nodes have not converged " + TIMEOUT.toSeconds() + " s after all faults ended: " + seen));
        }
    }

    private boolean hasConverged() {
        Map<FaultNode, JsonNode> statuses = group.statuses();
        statuses.keySet().retainAll(running());
        lastStatuses = statuses;
        long leaders = statuses.values().stream()
                .filter(Group::isLeader)
                .filter(status -> status.path("hasQuorum").asBoolean())
                .count();
        long different = statuses.values().stream()
                .map(status -> status.path("commitIndex").asLong() + " "
                        + status.path("lastApplied").asLong())
                .distinct()
                .count();
        return statuses.size() == running().size() && leaders == 1 && different == 1;
    }

    private static boolean within(Duration timeout, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() >= deadline) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        return true;
    }

    /** Waits until each node lists all nodes as voters. */
    private void awaitMembers() throws InterruptedException {
        Set<String> wanted = group.activeIds();
        if (!within(
                TIMEOUT, () -> running().stream().allMatch(node -> voters(node).equals(wanted)))) {
            String seen = running().stream()
                    .map(node -> node + " lists " + voters(node))
                    .collect(Collectors.joining("; "));
            findings.add(Violation.other("wrong final voters: expected " + wanted + "; " + seen));
        }
    }

    private Set<String> voters(FaultNode node) {
        Set<String> voters = new TreeSet<>();
        client.get(node, "/v1/members").join().body().forEach(member -> {
            if (member.path("voting").asBoolean()) {
                voters.add(member.path("id").asText());
            }
        });
        return voters;
    }

    /** Waits until each Consul and etcd holds the desired state of its node. */
    void awaitStores(FaultStores stores) throws InterruptedException {
        for (FaultNode node : running()) {
            for (FaultStores.Store store : stores.of(node.id())) {

                if (!within(STORE_TIMEOUT, () -> entries(node, "").equals(delivered(node, store.type())))) {
                    findings.add(Violation.other("the " + store.type() + " of " + node
                            + " differs from the desired state "
                            + STORE_TIMEOUT.toSeconds() + " s after all faults ended: " + delivered(node, store.type())
                            + " instead of " + entries(node, "")));
                }
            }
        }
    }

    /** Returns the final state of each running node. */
    List<FinalState> collectStates() throws InterruptedException {
        Map<FaultNode, List<MasterChange>> changes = new LinkedHashMap<>();
        for (FaultNode node : running()) {
            within(STORE_TIMEOUT, () -> entries(node, "").equals(delivered(node, "internal")));
            List<MasterChange> listed = Monitor.changes(client, node);
            changes.put(node, listed == null ? List.of() : listed);
        }
        // read all indexes again at the same time, because a leader may append its own entries at any time
        within(TIMEOUT, this::hasConverged);
        Map<FaultNode, JsonNode> statuses = lastStatuses;
        List<FinalState> states = new ArrayList<>();
        changes.forEach((node, listed) -> {
            JsonNode status = statuses.get(node);
            if (status == null) {
                findings.add(Violation.other(node + " did not return its final state"));
            } else {
                states.add(new FinalState(
                        node.id(),
                        status.path("lastApplied").asLong(),
                        status.path("stateDigest").asText(),
                        entries(node, "").orElse(Map.of()),
                        delivered(node, "internal").orElse(Map.of()),
                        listed));
            }
        });
        return states;
    }

    /**
     * Returns the entries of a store. A node updates the keys of a removed cluster, but does not create them. So these
     * keys count as delivered if the store has none of them.
     */
    private Optional<Map<String, Versioned>> delivered(FaultNode node, String store) {
        return entries(node, "&store=" + store).map(stored -> {
            Set<String> present = stored.keySet().stream()
                    .filter(Requests::isTransient)
                    .map(Convergence::aliasOf)
                    .collect(Collectors.toSet());
            entries(node, "").orElse(Map.of()).forEach((key, entry) -> {
                if (Requests.isTransient(key) && !present.contains(aliasOf(key)) && isRemoved(node, aliasOf(key))) {
                    stored.put(key, entry);
                }
            });
            return stored;
        });
    }

    private static String aliasOf(String key) {
        return key.substring(Requests.MASTERS.length()).split("/", 2)[0];
    }

    private boolean isRemoved(FaultNode node, String alias) {
        return client.get(node, "/v1/clusters/" + alias).join().status() == 404;
    }

    private Optional<Map<String, Versioned>> entries(FaultNode node, String parameters) {
        Client.Response response = client.send(node.url(), "GET", "/v1/kv?prefix=" + parameters, null, Client.TIMEOUT)
                .join();
        if (response.status() != 200) {
            return Optional.empty();
        }
        Map<String, Versioned> entries = new TreeMap<>();
        response.body()
                .forEach(each -> entries.put(
                        each.path("key").asText(),
                        new Versioned(
                                each.path("value").asText(),
                                each.path("revision").asLong())));
        return Optional.of(entries);
    }
}

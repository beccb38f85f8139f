package io.heliograph.it.faults;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Polls every node once a second. Reports two leaders in one term and different states at one index, and collects
 * master changes before nodes drop them. Runs in its own thread.
 */
final class Monitor {
    private static final long PAUSE_MILLIS = 1_000;
    private static final int HISTORY_EVERY = 10;

    private record NodeDigest(String node, String hash) {}

    private final Group group;
    private final Client client;
    private final MasterChangeLog changes;
    private final Timeline timeline;
    private final Absences absences;
    private final Findings findings;
    private final Map<Long, NodeDigest> digests = new HashMap<>();
    private final Map<Long, String> leaders = new HashMap<>();
    private final Thread thread = new Thread(this::run, "monitor");
    private volatile boolean stopped;

    Monitor(
            Group group,
            Client client,
            MasterChangeLog changes,
            Timeline timeline,
            Absences absences,
            Findings findings) {
        this.group = group;
        this.client = client;
        this.changes = changes;
        this.timeline = timeline;
        this.absences = absences;
        this.findings = findings;
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    void stop() throws InterruptedException {
        stopped = true;
        thread.join();
    }

    private void run() {
        for (int round = 1; !stopped; round++) {
            long asked = absences.now();
            Map<FaultNode, JsonNode> statuses = group.statuses();
            statuses.forEach((node, status) -> {
                check(node.id(), status);
                if (!Group.isLeader(status) && !status.path("hasQuorum").asBoolean()) {
                    absences.reportedNoLeader(node.id(), asked);
                }
                timeline.nodeJoining(
                        node.id(), !"member".equals(status.path("standing").asText("member")));
            });
            statuses.values().stream()
                    .filter(Group::isLeader)
                    .max(Comparator.comparingLong(status -> status.path("term").asLong()))
                    .ifPresent(this::recordVoters);
            if (round % HISTORY_EVERY == 0) {
                statuses.keySet().stream().findAny().ifPresent(this::collectChanges);
            }
            try {
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /** Checks one response of {@code GET /v1/node}. */
    void check(String node, JsonNode status) {
        String digest = status.path("stateDigest").asText();
        int colon = digest.indexOf(':');
        if (colon > 0) {
            NodeDigest now = new NodeDigest(node, digest.substring(colon + 1));
            NodeDigest before = digests.putIfAbsent(Long.parseLong(digest.substring(0, colon)), now);
            if (before != null && !before.hash().equals(now.hash())) {
                findings.add(Violation.divergent(
                        "states differ at index " + digest.substring(0, colon) + ": " + before + ", " + now));
            }
        }
        if (Group.isLeader(status)) {
            long term = status.path("term").asLong();
            String before = leaders.putIfAbsent(term, node);
            if (before != null && !before.equals(node)) {
                findings.add(Violation.other("two leaders in term " + term + ": " + before + " and " + node));
            }
        }
    }

    private void recordVoters(JsonNode leader) {
        Set<String> voters = new TreeSet<>();
        leader.path("members").forEach(member -> {
            if (member.path("voting").asBoolean(true)) {
                voters.add(member.path("id").asText());
            }
        });
        timeline.voters(voters);
    }

    private void collectChanges(FaultNode node) {
        List<MasterChange> listed = changes(client, node);
        if (listed != null) {
            changes.add(node.id(), listed);
        }
    }

    /** The master changes that a node lists, newest first; null if it does not respond. */
    static @Nullable List<MasterChange> changes(Client client, FaultNode node) {
        Client.Response response = client.send(node.url(), "GET", "/v1/history", null, Client.TIMEOUT)
                .join();
        if (response.status() != 200) {
            return null;
        }
        List<MasterChange> listed = new ArrayList<>();
        response.body()
                .forEach(each -> listed.add(new MasterChange(
                        each.path("cluster").asText(),
                        each.path("from").asText(),
                        each.path("to").asText(),
                        each.path("reason").asText(),
                        each.path("revision").asLong())));
        return listed;
    }
}

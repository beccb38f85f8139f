package io.heliograph.it.faults;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adds a node to the group or removes it. Like an operator, repeats the request at any node until the change is
 * committed. Runs in its own thread.
 */
final class MemberChange {
    private static final long RETRY_MILLIS = 300;

    private final FaultNode node;
    private final boolean joins;
    private final Group group;
    private final Client client;
    private final Requests requests;
    private final Network network;
    private final Runnable whenDone;
    private final CountDownLatch done = new CountDownLatch(1);

    MemberChange(
            FaultNode node,
            boolean joins,
            Group group,
            Client client,
            Requests requests,
            Network network,
            Runnable whenDone) {
        this.node = node;
        this.joins = joins;
        this.group = group;
        this.client = client;
        this.requests = requests;
        this.network = network;
        this.whenDone = whenDone;
    }

    void start() {
        Thread thread = new Thread(this::run, "member-change-" + node);
        thread.setDaemon(true);
        thread.start();
    }

    boolean isDone() {
        return done.getCount() == 0;
    }

    boolean awaitDone(Duration timeout) throws InterruptedException {
        return done.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public String toString() {
        return node + (joins ? " joins" : " leaves");
    }

    private void run() {
        try {
            if (joins) {
                join();
            } else {
                leave();
            }
            whenDone.run();
            done.countDown();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void join() throws InterruptedException {
        Set<String> members = new TreeSet<>(group.activeIds());
        members.add(node.id());
        node.configure(members, FaultRun.ELECTION_TIMEOUT);
        group.launch(node);
        Network.Endpoint at = network.endpoint(node.id());
        String body = Client.json(Map.of("id", node.id(), "raft", at.raft(), "http", at.http()));
        requestUntil(true, "POST", "/v1/members", body);
        group.activate(node);
    }

    private void leave() throws InterruptedException {
        group.deactivate(node);
        requestUntil(false, "DELETE", "/v1/members/" + node.id(), null);
        node.kill9();
        node.wipe();
    }

    private void requestUntil(boolean member, String method, String path, @Nullable String body)
            throws InterruptedException {
        for (int attempt = 0; ; attempt++) {
            List<FaultNode> active = group.active();
            FaultNode target = active.get(attempt % active.size());
            Client.Response response = client.send(target.url(), method, path, body, Client.TIMEOUT)
                    .join();
            if (response.status() == 200 || isCommitted(member, target)) {
                return;
            }
            TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
        }
    }

    /**
     * Checks the leader's member list, which may be uncommitted. It is committed if a later write is and the list has
     * not changed.
     */
    private boolean isCommitted(boolean member, FaultNode target) {
        return isListed().equals(Optional.of(member))
                && requests.put(target, "faults/after-members").join().isCommitted()
                && isListed().equals(Optional.of(member));
    }

    private Optional<Boolean> isListed() {
        return group.leader().flatMap(leader -> {
            Client.Response response = client.get(leader, "/v1/members").join();
            if (response.status() != 200) {
                return Optional.empty();
            }
            boolean listed = false;
            for (JsonNode each : response.body()) {
                listed |= each.path("id").asText().equals(node.id());
            }
            return Optional.of(listed);
        });
    }
}

package io.heliograph.it.faults;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Tracks a wiped node until it has applied everything that was acknowledged before its restart, and votes. Until then,
 * the group cannot lose another node.
 *
 * <p>To detect this, it commits a write after the restart. All earlier acknowledged writes have lower indexes, so the
 * node has them once it has applied this write. The commit indexes that nodes report are not sufficient: after
 * restarts, all of them may be lower than the last acknowledged write.
 */
final class WipeRecovery {
    private static final long INDEX_MASK = (1L << 40) - 1;
    private static final long POLL_MILLIS = 200;

    private final FaultNode node;
    private final Group group;
    private final Client client;
    private final Requests requests;
    private volatile boolean done;

    WipeRecovery(FaultNode node, Group group, Client client, Requests requests) {
        this.node = node;
        this.group = group;
        this.client = client;
        this.requests = requests;
    }

    boolean isDone() {
        return done;
    }

    /** Starts the thread that waits for the recovery. */
    void watch() {
        Thread thread = new Thread(this::run, "wipe-" + node);
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            awaitApplied(commitMarker());
            while (!hasVote() && isMember()) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            // the vote counts once the member list is committed
            awaitApplied(commitMarker());
            done = true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void awaitApplied(long index) throws InterruptedException {
        while (applied() < index && isMember()) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    /** A node that was removed from the group does not have to recover. */
    private boolean isMember() {
        return group.active().contains(node);
    }

    private boolean hasVote() {
        for (var member : client.get(node, "/v1/node").join().body().path("members")) {
            if (member.path("id").asText().equals(node.id())) {
                return member.path("voting").asBoolean();
            }
        }
        return false;
    }

    private long commitMarker() throws InterruptedException {
        for (int attempt = 0; ; attempt++) {
            List<FaultNode> active = group.active();
            FaultNode target = active.get(attempt % active.size());
            Operation done = requests.put(target, "faults/after-wipe").join();
            if (done.isCommitted()) {
                return done.revision() & INDEX_MASK;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private long applied() {
        return client.get(node, "/v1/node").join().body().path("lastApplied").asLong();
    }
}

package io.heliograph.core.delivery;

import java.util.Collection;
import java.util.List;

/**
 * Distinguishes a store that is down from a store that never responds to one particular write set, for example because
 * another client locks the row, or because the value exceeds the server's packet limit. Both look the same: the write
 * times out.
 *
 * <p>While writes time out, batches get smaller, down to one head. A head is poison if it timed out twice, the second
 * time alone, and the store responded to other heads in between. From then on it is always tried alone.
 *
 * <p>Threads: the worker's.
 */
final class PoisonWriteDetector {

    private final int maxBatch;
    private int batchSize;
    private boolean isSuspectNext;
    /** Number of write sets that the store responded to. */
    private long responses;

    PoisonWriteDetector(int maxBatch) {
        this.maxBatch = maxBatch;
        this.batchSize = maxBatch;
    }

    /**
     * Chooses the next batch, in the order of {@code due}. At batch size one, heads that did not time out go first.
     * Poison is chosen only if nothing else is due.
     */
    List<HeadState> choose(List<HeadState> due) {
        List<HeadState> healthy =
                due.stream().filter(head -> !head.isWrittenAlone()).toList();
        if (healthy.isEmpty()) {
            return due.stream().limit(1).toList();
        }
        if (batchSize > 1) {
            // alternate between suspects and the newest heads, so that continuous changes starve neither
            isSuspectNext = !isSuspectNext;
            HeadState next = healthy.stream()
                    .filter(head -> isSuspectNext && head.isSuspect)
                    .findFirst()
                    .orElse(healthy.get(0));
            return next.isSuspect
                    ? List.of(next)
                    : healthy.stream()
                            .filter(head -> !head.isSuspect)
                            .limit(batchSize)
                            .toList();
        }
        return List.of(healthy.stream()
                .filter(head -> head.responsesAtTimeout < 0)
                .findFirst()
                .orElse(healthy.get(0)));
    }

    /** The store responded to this head, with whatever result. */
    void responded(HeadState head) {
        responses++;
        head.responsesAtTimeout = -1;
        head.isSuspect = false;
        head.timesPoison = 0;
        head.listTimeouts = 0;
    }

    /** Adapts the size of the next batch: doubles it after a batch without timeouts, else halves it. */
    void resize(int tried, boolean hasNoTimeouts) {
        batchSize = hasNoTimeouts ? Math.min(maxBatch, batchSize * 2) : Math.max(1, tried / 2);
    }

    /**
     * The store did not respond to this head.
     *
     * @param isAlone whether it was the only one in its batch
     * @return whether the head is poison
     */
    boolean timedOut(HeadState head, boolean isAlone) {
        boolean respondedBetween = head.responsesAtTimeout >= 0 && head.responsesAtTimeout < responses;
        head.responsesAtTimeout = responses;
        head.isSuspect |= !isAlone;
        if (!isAlone || (head.timesPoison == 0 && !respondedBetween)) {
            return false;
        }
        head.timesPoison++;
        return true;
    }

    /**
     * Clears all verdicts after an outage, which may have caused the timeouts.
     *
     * @return names of the heads that were poison
     */
    List<String> reset(Collection<HeadState> heads) {
        if (batchSize == 1) {
            heads.forEach(
                    head -> head.isSuspect = false); // the store responded to no head in between, so this was an outage
        }
        List<HeadState> poison =
                heads.stream().filter(HeadState::isWrittenAlone).toList();
        poison.forEach(head -> {
            head.timesPoison = 0;
            head.listTimeouts = 0;
        });
        return poison.stream().map(head -> head.name).toList();
    }
}

package io.heliograph.it.faults;

import java.util.ArrayList;
import java.util.List;

/**
 * Checks a run for lost, duplicate and reordered writes and for divergent nodes. Returns an empty list if all checks
 * pass.
 *
 * <p><b>Linearizability.</b> A revision is the position of a write in the log, so the only valid order of writes is
 * that of their revisions. This order explains the history if each write can take effect at one point in time between
 * its start and its end, and these points rise with the revisions. Such points exist exactly if no write started after
 * a write with a higher revision had ended. (In revision order, assign to each write the latest start so far: it is not
 * later than the end of the write.) {@link OrderCheck} checks this condition over all keys.
 *
 * <p>A write of unknown outcome never ends. It is included if its revision was seen anywhere. {@link MasterChangeCheck}
 * checks that each conditional publish found the expected master. A refused publish is a read of its key: its
 * position is between the write of the master that it returned and the next write of the key. The same condition must
 * hold for each key with these reads included. The checks need no search, and they reject every history that a search
 * with these revisions would reject.
 *
 * <p>{@link RegisterCheck} looks for an order of the master changes by itself, so that a wrong revision cannot hide a
 * lost one. It alone checks the clusters that are added and removed, because a removal has no revision.
 *
 * <p>A node serves reads from its applied state, so they may be stale. {@link ReadCheck} checks that a read returns a
 * written value, and that a node never returns an older value than before.
 */
final class Checker {
    private Checker() {}

    static List<Violation> check(CheckerInput all) {
        CheckerInput input = all.withoutTransientClusters();
        WriteIndex writes = new WriteIndex(input);
        List<Violation> found = new ArrayList<>(writes.violations());
        found.addAll(OrderCheck.check(input, writes));
        found.addAll(FinalCheck.check(input, writes));
        found.addAll(MasterChangeCheck.check(input, writes));
        found.addAll(RefusalCheck.check(input, writes));
        found.addAll(ReadCheck.check(input, writes));
        found.addAll(AgreementCheck.check(input));
        found.addAll(RegisterCheck.check(all));
        return found.stream().distinct().toList();
    }
}

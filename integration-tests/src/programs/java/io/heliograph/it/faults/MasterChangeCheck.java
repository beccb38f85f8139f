package io.heliograph.it.faults;

import io.heliograph.it.faults.Operation.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Checks the history: it contains each acknowledged master change exactly once, each master change starts from the
 * master that the previous one set, and a conditional publish starts from the expected master.
 */
final class MasterChangeCheck {
    private MasterChangeCheck() {}

    static List<Violation> check(CheckerInput input, WriteIndex writes) {
        List<Violation> found = new ArrayList<>();
        Map<String, List<MasterChange>> listed = new HashMap<>();
        Map<String, MasterChange> last = new HashMap<>();
        for (MasterChange each : input.changes()) {
            listed.computeIfAbsent(Requests.MASTERS + each.alias() + "=" + each.to(), unused -> new ArrayList<>())
                    .add(each);
            MasterChange before = last.put(each.alias(), each);
            boolean isNext = before != null && before.revision() >= input.changesCompleteFrom();
            if (isNext && !before.to().equals(each.from())) {
                found.add(Violation.divergent(
                        "a master change does not start from the previous master: " + before + "; " + each));
            }
            checkWritten(each, writes, found);
        }
        input.operations().stream()
                .filter(write -> write.kind() == Kind.PUBLISH && write.isCommitted())
                .filter(write -> write.revision() >= input.changesCompleteFrom())
                .forEach(write ->
                        checkListed(write, listed.getOrDefault(write.key() + "=" + write.value(), List.of()), found));
        return found;
    }

    private static void checkWritten(MasterChange each, WriteIndex writes, List<Violation> found) {
        if (writes.find(Requests.MASTERS + each.alias(), each.from()) == null) {
            found.add(Violation.other("master change from a master that was never written: " + each));
        }
        Operation write = writes.find(Requests.MASTERS + each.alias(), each.to());
        if (write != null && write.expected() != null && !Objects.equals(write.expected(), each.from())) {
            found.add(Violation.other("executed although the master was not the expected one: " + each + "; " + write));
        }
    }

    private static void checkListed(Operation write, List<MasterChange> listed, List<Violation> found) {
        if (listed.isEmpty()) {
            found.add(Violation.lost("acknowledged, but not in the history: " + write));
        } else if (listed.size() > 1) {
            found.add(Violation.other("written twice: in the history as " + listed + ": " + write));
        } else if (listed.get(0).revision() != write.revision()) {
            found.add(Violation.lost("acknowledged revision differs from the listed one: " + listed + "; " + write));
        }
    }
}

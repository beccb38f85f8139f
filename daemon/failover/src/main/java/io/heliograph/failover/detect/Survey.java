package io.heliograph.failover.detect;

import io.heliograph.failover.model.ProbeResult;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;

/**
 * What the nodes have just found when they probed one server.
 *
 * @param answers by the id of each voter that has responded
 * @param voters how many the group has
 */
public record Survey(Map<String, Answer> answers, int voters) {
    public enum Finding {
        WRITABLE,
        READ_ONLY,
        UNREACHABLE,
        /** The node has no login, or the server responded with an error, which is a sign of life. */
        UNKNOWN
    }

    /** @param probes the node's results for all servers of the cluster; empty if it has none */
    public record Answer(Finding finding, Map<HostPort, ProbeResult> probes) {
        public static Answer of(HostPort server, Map<HostPort, ProbeResult> probes) {
            ProbeResult probe = probes.getOrDefault(server, ProbeResult.NOT_PROBED);
            if (probe.isReachable() || probe.isSecondAddress()) {
                return new Answer(probe.writable() ? Finding.WRITABLE : Finding.READ_ONLY, probes);
            }
            return new Answer(probe.isDown() ? Finding.UNREACHABLE : Finding.UNKNOWN, probes);
        }
    }

    /** The ids of the nodes with this finding, sorted. */
    public List<String> nodesWith(Finding finding) {
        return answers.entrySet().stream()
                .filter(answer -> answer.getValue().finding() == finding)
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    public boolean hasAny(Finding finding) {
        return !nodesWith(finding).isEmpty();
    }

    public boolean hasMajority(Finding finding) {
        return 2 * nodesWith(finding).size() > voters;
    }

    /** Whether further answers would add nothing that decides about the server. */
    public boolean isConclusive() {
        int reaching = answers.size() - nodesWith(Finding.UNREACHABLE).size();
        return hasMajority(Finding.UNREACHABLE)
                || hasAny(Finding.READ_ONLY)
                || (2 * reaching > voters && hasAny(Finding.WRITABLE));
    }

    List<Map<HostPort, ProbeResult>> reports() {
        return answers.values().stream()
                .map(Answer::probes)
                .filter(probes -> !probes.isEmpty())
                .toList();
    }
}

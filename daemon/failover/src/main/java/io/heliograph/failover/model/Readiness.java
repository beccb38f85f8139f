package io.heliograph.failover.model;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The answer to "if the master died now, what would happen?". The automatic failover starts from the same answer. */
public sealed interface Readiness {

    /**
     * The failover would promote {@code candidate}, or another of the {@code candidates} that has received more by
     * then.
     *
     * @param reason why it ranks first
     * @param candidates all replicas that it may promote, in the cluster's order
     * @param worstCaseLossMillis the total period of acknowledged writes that may be lost; 0 with semi-sync; null if no
     *     fence bounds it
     * @param warnings failures that would block it or lose more, such as the loss of the master's data centre
     */
    record Ready(
            HostPort candidate,
            String reason,
            List<HostPort> candidates,
            @Nullable Long worstCaseLossMillis,
            List<Warning> warnings)
            implements Readiness {

        /** One line for each warning. */
        public List<String> warningMessages() {
            return warnings.stream().map(Warning::message).toList();
        }

        public boolean has(Warning.Kind kind) {
            return warnings.stream().anyMatch(each -> each.kind() == kind);
        }

        /** A copy with further warnings. */
        public Ready withWarnings(List<String> more) {
            return new Ready(
                    candidate,
                    reason,
                    candidates,
                    worstCaseLossMillis,
                    Stream.concat(warnings.stream(), more.stream().map(Warning::new))
                            .toList());
        }
    }

    /**
     * @param blockers the most important first; never empty
     */
    record Blocked(List<Blocker> blockers) implements Readiness {}
}

package io.heliograph.daemon.notify;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.daemon.notify.Problems.Problem;
import io.heliograph.daemon.topology.Condition.Severity;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A notification, in the format of {@code docs/notifications.md}. Exactly one of {@code cluster} and {@code node} is set.
 *
 * @param event its type: failover, condition or test
 * @param text one sentence for a chat
 */
@JsonInclude(NON_NULL)
public record Event(
        String event, @Nullable String cluster, @Nullable String node, String text, @JsonUnwrapped Details details) {

    /** The fields that depend on the type. */
    public sealed interface Details {
        /** Null if there is no alert to open or to resolve. */
        @Nullable
        Severity severity();
    }

    record NewMaster(HostPort from, HostPort to, String by, String reason, Revision revision, Instant time)
            implements Details {
        @Override
        public @Nullable Severity severity() {
            return null;
        }
    }

    record NewCondition(@JsonUnwrapped Problem problem, Instant time) implements Details {
        @Override
        public Severity severity() {
            return problem.severity();
        }
    }

    record Test(Severity severity) implements Details {}

    static Event of(String type, Problems.Subject subject, String text, Details details) {
        return subject.type().equals(Problems.Subject.CLUSTER)
                ? new Event(type, subject.name(), null, text, details)
                : new Event(type, null, subject.name(), text, details);
    }
}

package io.heliograph.core.delivery;

import io.heliograph.fsm.MasterChange;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * When one store got the latest changes of master, as a node reports it to another.
 *
 * @param byRevision in ISO 8601, or {@code unknown}
 */
public record StoreTimes(Map<Long, String> byRevision, List<SkippedMaster> skipped) {

    /** Returns a value of {@link #byRevision}, or {@code skipped}; null while the store lacks this change. */
    public @Nullable String of(MasterChange change) {
        return skipped.contains(SkippedMaster.of(change))
                ? "skipped"
                : byRevision.get(change.revision().value());
    }
}

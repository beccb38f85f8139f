package io.heliograph.core.delivery;

import io.heliograph.fsm.MasterChange;
import io.heliograph.net.HostPort;

/**
 * A change of master that a store has never confirmed, because a later change or the deletion of the keys came first.
 *
 * @param master tells the changes of one log entry apart, even after a cluster was renamed
 */
public record SkippedMaster(long revision, HostPort master) {

    public static SkippedMaster of(MasterChange change) {
        return new SkippedMaster(change.revision().value(), change.to());
    }
}

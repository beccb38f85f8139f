package io.heliograph.failover.model;

import io.heliograph.failover.db.GtidSet;

/**
 * What a {@code pre-rebuild} hook has reported.
 *
 * @param file as {@code HOST:PATH}, or another location as the hook has printed it; empty if it has named none
 * @param gtids exactly the transactions that it has found in that file. A MariaDB GTID does not imply the lower numbers
 *     here
 * @param failure one line; empty if the hook has succeeded
 */
public record SaveResult(String file, GtidSet gtids, String failure) {

    public static SaveResult failed(String failure) {
        return new SaveResult("", GtidSet.NONE, failure);
    }
}

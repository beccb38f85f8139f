package io.heliograph.kv;

import java.util.List;

/**
 * A cluster's master for service discovery. Only Consul has services; other stores ignore them.
 *
 * @param name name of the service, a DNS label
 * @param tags tags of the service
 * @param cluster alias of the cluster
 * @param address IP address of the master; empty if it has none, or if the cluster is deleted: then there must be no
 *     service
 * @param port port of the master
 */
public record MasterService(String name, List<String> tags, String cluster, String address, int port) {

    /** A copy with another name. */
    public MasterService named(String other) {
        return new MasterService(other, tags, cluster, address, port);
    }

    /** Whether the service must be deregistered from the store. */
    public boolean isRemoved() {
        return address.isEmpty();
    }
}

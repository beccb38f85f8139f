package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Owner;
import java.time.Duration;

/**
 * Address of a ZooKeeper ensemble and how to connect to it.
 *
 * @param name name of the store, for messages
 * @param owner the group that writes
 * @param connect servers, separated by commas, and optionally a path above all nodes of the store:
 *     {@code srv-a,srv-b:12181,srv-c/path}. The default port is 2181
 * @param access login, ACL and TLS
 * @param timeout limit for one round of requests
 */
public record ZooKeeperSettings(
        String name, Owner owner, String connect, ZooKeeperAccessSettings access, Duration timeout) {

    public ZooKeeperSettings {
        if (ConnectString.parse(connect).hasAddress() && access.tls() != null) {
            throw new IllegalArgumentException("with tls, use host names instead of IP addresses: ZooKeeper's client"
                    + " would verify the name from reverse DNS");
        }
        if (timeout.toMillis() <= 0) {
            throw new IllegalArgumentException("store '" + name + "': the timeout must be at least 1 ms");
        }
    }
}

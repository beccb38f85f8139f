package io.heliograph.failover.model;

import io.heliograph.net.HostPort;

/**
 * A node has seen a master accept writes without waiting for enough ACKs, while its log called the cluster protected.
 *
 * @param ageMillis since the last such probe returned
 */
public record SemiSyncOff(HostPort master, long ageMillis) {}

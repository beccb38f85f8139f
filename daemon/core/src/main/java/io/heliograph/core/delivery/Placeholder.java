package io.heliograph.core.delivery;

import io.heliograph.kv.StoreAdapter;

/** Stands in for the stores {@code NAME@DATACENTER} until the Consul agent has listed its datacenters. */
public interface Placeholder extends StoreAdapter {}

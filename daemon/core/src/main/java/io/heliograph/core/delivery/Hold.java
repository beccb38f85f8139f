package io.heliograph.core.delivery;

import java.util.Map;

/**
 * A cluster whose keys this node leaves as they are; see {@link DisputedMasters}.
 *
 * @param masters by the id of each node that has been compared, its master; empty if it publishes none
 */
public record Hold(String alias, Map<String, String> masters) {}

package io.heliograph.core.delivery;

import io.heliograph.kv.Revision;

/**
 * A head whose newest write set a store is not known to hold.
 *
 * @param desired revision that the store should hold
 * @param delivered newest revision that the store is known to hold; none if unknown
 */
public record PendingHead(String head, Revision desired, Revision delivered) {}

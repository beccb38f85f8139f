/** Opens the configured stores, applies changes to them, and discovers Consul datacenters. */
@NullMarked
package io.heliograph.core.stores;

import org.jspecify.annotations.NullMarked;

/** What probes and the log show about the servers of a cluster: sources, identities, prerequisites and divergence. */
@NullMarked
package io.heliograph.failover.topology;

import org.jspecify.annotations.NullMarked;

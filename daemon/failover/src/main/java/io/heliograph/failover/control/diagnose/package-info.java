/** Second, the nodes merge their probes in rounds, and find what differs from the publication. */
@NullMarked
package io.heliograph.failover.control.diagnose;

import org.jspecify.annotations.NullMarked;

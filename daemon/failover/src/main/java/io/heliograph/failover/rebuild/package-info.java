/** Replaces the data of a server by a copy from a donor. */
@NullMarked
package io.heliograph.failover.rebuild;

import org.jspecify.annotations.NullMarked;

/** Which replica a switchover or failover would promote, what blocks that, and what it would lose. */
@NullMarked
package io.heliograph.failover.plan;

import org.jspecify.annotations.NullMarked;

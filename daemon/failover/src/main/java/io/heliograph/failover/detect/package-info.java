/** Detects a master that another tool or an operator has promoted. */
@NullMarked
package io.heliograph.failover.detect;

import org.jspecify.annotations.NullMarked;

/** Third, the evidence about a master becomes a decision to fail over, and a forecast for the operator. */
@NullMarked
package io.heliograph.failover.control.decide;

import org.jspecify.annotations.NullMarked;

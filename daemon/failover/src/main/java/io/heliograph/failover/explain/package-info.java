/**
 * What the operator is told: every sentence of the rules, the advice for each condition, and every command line. It
 * decides nothing.
 */
@NullMarked
package io.heliograph.failover.explain;

import org.jspecify.annotations.NullMarked;

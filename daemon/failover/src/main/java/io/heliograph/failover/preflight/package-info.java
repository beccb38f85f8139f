/** Checks that query the servers for an operator: dry runs, the set-up of automatic failover, and the doctor. */
@NullMarked
package io.heliograph.failover.preflight;

import org.jspecify.annotations.NullMarked;

/**
 * The fault runner: runs daemons under load, injects random faults, records every response, and checks that no
 * acknowledged write is lost. {@code integration-tests/faults.sh} starts {@link io.heliograph.it.faults.FaultRun}.
 */
@NullMarked
package io.heliograph.it.faults;

import org.jspecify.annotations.NullMarked;

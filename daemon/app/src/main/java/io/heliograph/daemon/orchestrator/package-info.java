/** Converts orchestrator's configuration, and names what replaces its commands. */
@NullMarked
package io.heliograph.daemon.orchestrator;

import org.jspecify.annotations.NullMarked;

/** orchestrator's clients, and the migration from it. */
@NullMarked
package io.heliograph.it.e2e.orchestrator;

import org.jspecify.annotations.NullMarked;

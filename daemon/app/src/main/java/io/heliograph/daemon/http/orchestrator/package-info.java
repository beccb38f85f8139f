/**
 * Handlers of the orchestrator-compatible API: the paths under {@code /api}, with orchestrator's statuses and texts.
 */
@NullMarked
package io.heliograph.daemon.http.orchestrator;

import org.jspecify.annotations.NullMarked;

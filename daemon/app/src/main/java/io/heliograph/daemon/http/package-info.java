/** Registers the handlers of {@code /v1}, {@code /api}, health checks and the web page. */
@NullMarked
package io.heliograph.daemon.http;

import org.jspecify.annotations.NullMarked;

/** Handlers of {@code /v1}, health checks, metrics and the web page. */
@NullMarked
package io.heliograph.daemon.http.v1;

import org.jspecify.annotations.NullMarked;

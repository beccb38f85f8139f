/** Metrics of this node in the Prometheus format. */
@NullMarked
package io.heliograph.daemon.metrics;

import org.jspecify.annotations.NullMarked;

/** First, each node reads the servers, and keeps the results. */
@NullMarked
package io.heliograph.failover.control.probe;

import org.jspecify.annotations.NullMarked;

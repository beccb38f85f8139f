/** The decisions of monitoring and failover, as functions of the replicated state and of evidence. No clock, threads or I/O. */
@NullMarked
package io.heliograph.daemon.ha.rules;

import org.jspecify.annotations.NullMarked;

/** The vocabulary of monitoring and failover: evidence, views of a cluster, and blockers. No clock, threads or I/O. */
@NullMarked
package io.heliograph.failover.model;

import org.jspecify.annotations.NullMarked;

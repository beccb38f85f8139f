/** What a probe learns about a database server: its status and its GTID sets. */
@NullMarked
package io.heliograph.failover.db;

import org.jspecify.annotations.NullMarked;

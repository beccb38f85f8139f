/** Connections to database servers: wire protocols, probes, preflight queries and operations. */
@NullMarked
package io.heliograph.failover.db.client;

import org.jspecify.annotations.NullMarked;

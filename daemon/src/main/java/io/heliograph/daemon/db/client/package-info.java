/** Connections to database servers: wire protocols, probes, and all SQL, including the differences between MariaDB and MySQL. */
@NullMarked
package io.heliograph.daemon.db.client;

import org.jspecify.annotations.NullMarked;

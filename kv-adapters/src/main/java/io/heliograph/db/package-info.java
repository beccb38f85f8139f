/**
 * Non-blocking probes of MySQL, MariaDB and PostgreSQL servers. Only the required subset of each wire protocol is implemented, so that a
 * server can request neither local files nor an unencrypted password.
 */
@NullMarked
package io.heliograph.db;

import org.jspecify.annotations.NullMarked;

/**
 * Real servers for tests. They run as processes on free loopback ports, or in containers if no binary is installed. A
 * test can kill, restart and pause them.
 *
 * <p>Without a server, its tests are skipped ("skipped: needs consul"), or fail if {@code CI=true}.
 */
@NullMarked
package io.heliograph.it.servers;

import org.jspecify.annotations.NullMarked;

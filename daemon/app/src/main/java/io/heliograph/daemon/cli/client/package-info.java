/** HTTP client of the command line: endpoints, credentials, timeouts. */
@NullMarked
package io.heliograph.daemon.cli.client;

import org.jspecify.annotations.NullMarked;

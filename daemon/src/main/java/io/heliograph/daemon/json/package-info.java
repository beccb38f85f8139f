/** How the daemon's records are written to JSON and read from it. */
@NullMarked
package io.heliograph.daemon.json;

import org.jspecify.annotations.NullMarked;

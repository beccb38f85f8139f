/** A node's part of the archive for a bug report. */
@NullMarked
package io.heliograph.daemon.debug;

import org.jspecify.annotations.NullMarked;

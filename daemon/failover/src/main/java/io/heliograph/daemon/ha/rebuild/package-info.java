/** Replaces the data of a server by a copy from a donor. */
@NullMarked
package io.heliograph.daemon.ha.rebuild;

import org.jspecify.annotations.NullMarked;

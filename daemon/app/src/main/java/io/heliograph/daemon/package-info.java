/** Starts, connects and stops the parts of a node. */
@NullMarked
package io.heliograph.daemon;

import org.jspecify.annotations.NullMarked;

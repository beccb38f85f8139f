/** Writes the files and certificates of a new group. */
@NullMarked
package io.heliograph.daemon.init;

import org.jspecify.annotations.NullMarked;

/** Queries between the members of the group. */
@NullMarked
package io.heliograph.daemon.group;

import org.jspecify.annotations.NullMarked;

/** Queries between the members of the group. */
@NullMarked
package io.heliograph.core.group;

import org.jspecify.annotations.NullMarked;

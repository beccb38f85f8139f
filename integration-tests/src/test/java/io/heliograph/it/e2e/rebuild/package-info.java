/** Rebuilds and their hooks. */
@NullMarked
package io.heliograph.it.e2e.rebuild;

import org.jspecify.annotations.NullMarked;

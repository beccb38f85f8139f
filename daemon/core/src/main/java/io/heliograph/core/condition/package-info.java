/** The vocabulary of all that can be wrong with a cluster, a node or a store. */
@NullMarked
package io.heliograph.core.condition;

import org.jspecify.annotations.NullMarked;

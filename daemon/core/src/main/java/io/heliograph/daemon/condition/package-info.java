/** The vocabulary of all that can be wrong with a cluster, a node or a store. */
@NullMarked
package io.heliograph.daemon.condition;

import org.jspecify.annotations.NullMarked;

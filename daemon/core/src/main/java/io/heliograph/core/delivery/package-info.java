/** Writes the desired state to the stores of this node. The only place that retries writes; uses no client library. */
@NullMarked
package io.heliograph.core.delivery;

import org.jspecify.annotations.NullMarked;

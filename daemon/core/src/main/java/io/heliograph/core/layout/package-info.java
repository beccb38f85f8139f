/** Layouts: the keys and values that publish a cluster's master in a store. Independent of stores and configuration. */
@NullMarked
package io.heliograph.core.layout;

import org.jspecify.annotations.NullMarked;

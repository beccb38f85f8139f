/** Delivery to the stores, while they and the nodes fail. */
@NullMarked
package io.heliograph.it.e2e.delivery;

import org.jspecify.annotations.NullMarked;

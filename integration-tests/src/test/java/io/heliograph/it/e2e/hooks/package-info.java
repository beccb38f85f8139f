/** The hooks of other failover tools. */
@NullMarked
package io.heliograph.it.e2e.hooks;

import org.jspecify.annotations.NullMarked;

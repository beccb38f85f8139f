/** Last, the actions of the rules become statements, hooks and commits. */
@NullMarked
package io.heliograph.failover.control.execute;

import org.jspecify.annotations.NullMarked;

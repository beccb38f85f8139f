/** What all parts of the controller share: its events and effects, the step in progress, and the queue of work. */
@NullMarked
package io.heliograph.failover.control.step;

import org.jspecify.annotations.NullMarked;

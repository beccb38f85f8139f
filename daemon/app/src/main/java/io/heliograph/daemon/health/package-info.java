/** The health of the whole group, which the status, the web page, the metrics and the notifications render. */
@NullMarked
package io.heliograph.daemon.health;

import org.jspecify.annotations.NullMarked;

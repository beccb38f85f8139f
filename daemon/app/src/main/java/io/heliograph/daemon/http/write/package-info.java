/** The write path: append or forward to the leader, wait for delivery, and respond. */
@NullMarked
package io.heliograph.daemon.http.write;

import org.jspecify.annotations.NullMarked;

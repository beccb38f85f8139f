/** The write path: commit, wait for delivery, and respond. */
@NullMarked
package io.heliograph.daemon.http.write;

import org.jspecify.annotations.NullMarked;

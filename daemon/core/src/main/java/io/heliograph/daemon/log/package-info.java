/** Log format and log levels. */
@NullMarked
package io.heliograph.daemon.log;

import org.jspecify.annotations.NullMarked;

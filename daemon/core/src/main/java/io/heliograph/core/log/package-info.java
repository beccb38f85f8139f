/** Log format and log levels. */
@NullMarked
package io.heliograph.core.log;

import org.jspecify.annotations.NullMarked;

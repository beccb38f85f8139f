/** Converts records to and from the Protocol Buffers messages in {@code src/main/proto}. */
@NullMarked
package io.heliograph.format;

import org.jspecify.annotations.NullMarked;

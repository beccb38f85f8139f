/** What the log stores about monitoring and failover. The codecs bind these records by their simple names. */
@NullMarked
package io.heliograph.command.failover;

import org.jspecify.annotations.NullMarked;

/** Advice for an operator. The log stores it, and both the core and the failover give it. */
@NullMarked
package io.heliograph.command.remedy;

import org.jspecify.annotations.NullMarked;

/** Text that both the nodes and the command line print. */
@NullMarked
package io.heliograph.core.text;

import org.jspecify.annotations.NullMarked;

/** Sends notifications of master changes and conditions. */
@NullMarked
package io.heliograph.daemon.notify;

import org.jspecify.annotations.NullMarked;

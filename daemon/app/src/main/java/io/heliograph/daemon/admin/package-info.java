/**
 * The rules and workflows behind the requests of operators. They know nothing of HTTP, and return refusals as values.
 */
@NullMarked
package io.heliograph.daemon.admin;

import org.jspecify.annotations.NullMarked;

/** The configuration file: its keys, its problems, and reloads. */
@NullMarked
package io.heliograph.core.config;

import org.jspecify.annotations.NullMarked;

/** The configuration file: its keys, its problems, and reloads. */
@NullMarked
package io.heliograph.daemon.config;

import org.jspecify.annotations.NullMarked;

/** Output of the command line: tables, JSON, progress, exit codes. */
@NullMarked
package io.heliograph.daemon.cli.terminal;

import org.jspecify.annotations.NullMarked;

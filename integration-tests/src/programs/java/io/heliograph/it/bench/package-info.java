/** The benchmark: compares Heliograph with the raw speed of its stores in the same run. {@code bench.sh} starts it. */
@NullMarked
package io.heliograph.it.bench;

import org.jspecify.annotations.NullMarked;

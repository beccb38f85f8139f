/** Monitoring and the doctor. */
@NullMarked
package io.heliograph.it.e2e.monitoring;

import org.jspecify.annotations.NullMarked;

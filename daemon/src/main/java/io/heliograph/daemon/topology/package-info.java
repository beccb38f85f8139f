/** Monitors database servers, diagnoses each cluster, and detects promotions. */
@NullMarked
package io.heliograph.daemon.topology;

import org.jspecify.annotations.NullMarked;

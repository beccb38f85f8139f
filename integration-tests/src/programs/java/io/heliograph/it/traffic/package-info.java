/**
 * The traffic runner: applications write all the time through the proxies of three data centres, while databases fail
 * over and everything else fails. {@code integration-tests/traffic.sh} starts
 * {@link io.heliograph.it.traffic.TrafficRun}.
 */
@NullMarked
package io.heliograph.it.traffic;

import org.jspecify.annotations.NullMarked;

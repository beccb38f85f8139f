/** What operators and load balancers are told about a cluster. */
@NullMarked
package io.heliograph.daemon.ha.status;

import org.jspecify.annotations.NullMarked;

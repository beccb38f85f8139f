/** What operators and load balancers are told about a cluster. */
@NullMarked
package io.heliograph.failover.status;

import org.jspecify.annotations.NullMarked;

/** The reconciler, which moves each server towards its role as the master or as a replica. */
@NullMarked
package io.heliograph.failover.roles;

import org.jspecify.annotations.NullMarked;

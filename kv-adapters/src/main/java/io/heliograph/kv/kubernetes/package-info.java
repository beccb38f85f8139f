/** Store adapter for Kubernetes. */
@NullMarked
package io.heliograph.kv.kubernetes;

import org.jspecify.annotations.NullMarked;

/** Store adapter for etcd. */
@NullMarked
package io.heliograph.kv.etcd;

import org.jspecify.annotations.NullMarked;

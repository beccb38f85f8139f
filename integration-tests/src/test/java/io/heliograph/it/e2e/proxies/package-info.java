/** The manual's configurations of proxies. */
@NullMarked
package io.heliograph.it.e2e.proxies;

import org.jspecify.annotations.NullMarked;

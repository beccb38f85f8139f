/** What the end-to-end tests share. They run real daemons and stores, and have a package for each feature. */
@NullMarked
package io.heliograph.it.e2e;

import org.jspecify.annotations.NullMarked;

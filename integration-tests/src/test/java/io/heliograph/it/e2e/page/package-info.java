/** The web page in a browser. */
@NullMarked
package io.heliograph.it.e2e.page;

import org.jspecify.annotations.NullMarked;

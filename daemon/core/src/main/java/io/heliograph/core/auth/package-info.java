/** Authentication and authorization of callers, independent of HTTP and files. */
@NullMarked
package io.heliograph.core.auth;

import org.jspecify.annotations.NullMarked;

/** Annotations for the records that are the requests and responses of the HTTP API. */
@NullMarked
package io.heliograph.daemon.json;

import org.jspecify.annotations.NullMarked;

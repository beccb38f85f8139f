/**
 * The HTTP server. {@link io.heliograph.daemon.http.server.ApiServer} accepts connections;
 * {@link io.heliograph.daemon.http.server.RequestDispatcher} takes each request from the route to the response.
 */
@NullMarked
package io.heliograph.daemon.http.server;

import org.jspecify.annotations.NullMarked;

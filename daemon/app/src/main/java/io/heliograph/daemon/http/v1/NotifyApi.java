package io.heliograph.daemon.http.v1;

import io.heliograph.core.config.Configuration;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.notify.Receivers;
import java.util.concurrent.CompletableFuture;

/** {@code POST /v1/notify}: sends a test to the receivers of this node. */
public record NotifyApi(Configuration.Notifications settings) {

    public void addTo(Router router) {
        router.addSlow(
                "POST",
                "/v1/notify",
                RouteAccess.WRITE,
                request -> CompletableFuture.completedFuture(ApiResponse.map(Receivers.test(settings))));
    }
}

package io.heliograph.daemon.config;

import io.heliograph.daemon.config.Configuration.DriftPolicy;
import io.heliograph.daemon.config.Configuration.Hooks;
import io.heliograph.daemon.config.Configuration.Http;
import io.heliograph.daemon.config.Configuration.Log;
import io.heliograph.daemon.config.Configuration.LogFormat;
import io.heliograph.daemon.config.Configuration.LogLevel;
import io.heliograph.daemon.config.Configuration.NotificationForm;
import io.heliograph.daemon.config.Configuration.Notifications;
import io.heliograph.daemon.config.Configuration.StoreOptions;
import io.heliograph.daemon.config.Configuration.Topology;
import io.heliograph.daemon.layout.KeyLayout;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/** Blocks of a configuration that sets only the required keys. */
public final class Defaults {

    public static final Log LOG = new Log(LogLevel.INFO, Map.of(), LogFormat.TEXT);
    public static final Notifications NOTIFICATIONS =
            new Notifications(null, null, NotificationForm.EVENT, null, null, Duration.ofSeconds(10));
    public static final Hooks HOOKS = new Hooks(null, null, null, null, null, null, Duration.ofSeconds(30));
    public static final Topology TOPOLOGY = new Topology(
            Duration.ofSeconds(5), Duration.ZERO, 10, Duration.ofMinutes(10), null, null, null, null, Map.of());

    private Defaults() {}

    /** Without authentication and TLS. */
    public static Http http(String listen, Duration requestTimeout) {
        return new Http(listen, requestTimeout, null, null, false, Set.of());
    }

    public static StoreOptions storeOptions(Duration timeout) {
        return new StoreOptions(
                timeout, Duration.ofMinutes(5), DriftPolicy.REPAIR, Duration.ZERO, null, KeyLayout.CLASSIC);
    }
}

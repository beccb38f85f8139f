package io.heliograph.daemon.http;

import io.heliograph.core.auth.KnownTokens;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Reload;
import io.heliograph.core.delivery.StoreEpochs;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.ClusterSetup;
import io.heliograph.daemon.admin.Declarations;
import io.heliograph.daemon.admin.NameCheck;
import io.heliograph.daemon.admin.PublishCheck;
import io.heliograph.daemon.debug.NodeReport;
import io.heliograph.daemon.health.HealthCollector;
import io.heliograph.daemon.http.orchestrator.OrchestratorClustersApi;
import io.heliograph.daemon.http.orchestrator.OrchestratorInstancesApi;
import io.heliograph.daemon.http.orchestrator.OrchestratorRaftApi;
import io.heliograph.daemon.http.orchestrator.ReadGuard;
import io.heliograph.daemon.http.server.ApiServer;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.v1.AbortApi;
import io.heliograph.daemon.http.v1.ClusterJson;
import io.heliograph.daemon.http.v1.ClusterRename;
import io.heliograph.daemon.http.v1.ClustersApi;
import io.heliograph.daemon.http.v1.DebugApi;
import io.heliograph.daemon.http.v1.DeclarationsApi;
import io.heliograph.daemon.http.v1.DoctorApi;
import io.heliograph.daemon.http.v1.DryRuns;
import io.heliograph.daemon.http.v1.EntriesApi;
import io.heliograph.daemon.http.v1.EpochApi;
import io.heliograph.daemon.http.v1.EventsApi;
import io.heliograph.daemon.http.v1.HealthApi;
import io.heliograph.daemon.http.v1.HistoryApi;
import io.heliograph.daemon.http.v1.LeaderApi;
import io.heliograph.daemon.http.v1.MembersApi;
import io.heliograph.daemon.http.v1.NotifyApi;
import io.heliograph.daemon.http.v1.OverviewApi;
import io.heliograph.daemon.http.v1.PausesApi;
import io.heliograph.daemon.http.v1.PendingApi;
import io.heliograph.daemon.http.v1.PublishApi;
import io.heliograph.daemon.http.v1.RebuildApi;
import io.heliograph.daemon.http.v1.RejoinApi;
import io.heliograph.daemon.http.v1.ReloadApi;
import io.heliograph.daemon.http.v1.ReparentApi;
import io.heliograph.daemon.http.v1.SettingsApi;
import io.heliograph.daemon.http.v1.SnapshotsApi;
import io.heliograph.daemon.http.v1.StaticFiles;
import io.heliograph.daemon.http.v1.StatusApi;
import io.heliograph.daemon.http.v1.TokensApi;
import io.heliograph.daemon.http.v1.TopologyApi;
import io.heliograph.daemon.http.v1.UnsafeApi;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.metrics.Metrics;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.failover.runtime.LiveController;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.Supplier;

/** Registers the handlers of all HTTP paths. */
public final class HttpApi {

    private HttpApi() {}

    /**
     * Starts to handle requests; until now the server responded with 503.
     *
     * @param reloaded returns the configuration as of the last reload
     * @return the state of the group, for notifications
     */
    public static HealthCollector serve(
            ApiServer server,
            LocalNode node,
            StoreEpochs epochs,
            WriteService service,
            Metrics metrics,
            Reload reload,
            Supplier<Configuration> reloaded,
            Preflights preflights,
            KnownTokens tokens) {
        LiveController controller = preflights.controller();
        HealthCollector health = new HealthCollector(
                new HealthCollector.Sources(
                        node.configuration(),
                        node.log(),
                        node.machine(),
                        node.delivery(),
                        node.recorder(),
                        node.caughtUp(),
                        node.warnings()),
                controller);
        metrics.watchHealth(health::cached);
        WriteHandler writes = new WriteHandler(node, service, server.threads());
        MembersApi members = new MembersApi(node, service, writes);
        EventsApi events = new EventsApi(node, health);

        ClusterJson json = new ClusterJson(node, controller, health);
        DryRuns dryRuns = new DryRuns(node, controller);
        NameCheck names = new NameCheck(node::state);
        ClusterSetup setup = new ClusterSetup(node.id(), node::state, controller, preflights, service, names);
        Declarations declarations = new Declarations(node.id(), node::state, controller, preflights, service, setup);
        Router router = new Router();
        router.setCommonHeaders(() -> health.behindSince()
                .map(since -> Map.of("Heliograph-Behind", since.toString()))
                .orElse(Map.of()));

        StatusApi status = new StatusApi(health);
        status.addTo(router);
        new ClustersApi(node, service, writes, json, new ClusterRename(node, service, controller, names), setup)
                .addTo(router);
        PublishCheck publishCheck =
                new PublishCheck(node.log(), node::state, node.caughtUp(), controller, service, server.writers());
        new PublishApi(node, service, writes, publishCheck, names).addTo(router);
        new EntriesApi(node, service, writes).addTo(router);
        new LeaderApi(node.log(), writes).addTo(router);
        new SnapshotsApi(node).addTo(router);
        new SettingsApi(node, setup, service, writes, json).addTo(router);
        new UnsafeApi(node, setup, service, writes, json, preflights).addTo(router);
        new DeclarationsApi(node, writes, declarations).addTo(router);
        new TopologyApi(node, controller, preflights, health).addTo(router);
        new DoctorApi(node, preflights, declarations).addTo(router);
        new ReparentApi(node, service, writes, json, preflights).addTo(router);
        new AbortApi(node, controller, preflights, health, service, writes, dryRuns).addTo(router);
        new RejoinApi(node, preflights, service, writes).addTo(router);
        new RebuildApi(node, preflights, service, writes).addTo(router);
        new NotifyApi(node.configuration().notifications()).addTo(router);
        new PausesApi(node, service, writes, json, dryRuns).addTo(router);
        new HistoryApi(node).addTo(router);
        members.addTo(router);
        new EpochApi(node, epochs, service, writes).addTo(router);
        new TokensApi(node, service, writes, tokens, InstantSource.system()).addTo(router);
        new PendingApi(node).addTo(router);
        new OverviewApi(node, status, controller).addTo(router);
        events.addTo(router);
        new HealthApi(node, controller, metrics, service.groupClock()).addTo(router);
        new ReloadApi(reload).addTo(router);
        new DebugApi(node.log(), new NodeReport(node.configuration(), reloaded, node::state, controller)).addTo(router);
        new StaticFiles().addTo(router);
        new OrchestratorRaftApi(node, members, writes).addTo(router);
        Router guarded = router.guardedBy(new ReadGuard(node));
        new OrchestratorClustersApi(node, service, writes, controller, preflights, names).addTo(guarded);
        new OrchestratorInstancesApi(node, controller).addTo(guarded);

        Runnable endWaits = () -> {
            writes.end();
            node.delivery().endWaits();
            events.close();
        };
        server.serve(router, endWaits, metrics::requestCompleted);
        server.threads().execute(PublishApi::prepare);
        return health;
    }
}

package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.core.auth.Role;
import io.heliograph.daemon.admin.Declaration;
import io.heliograph.daemon.admin.Declarations;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.explain.SetupText;
import io.heliograph.fsm.ClusterRegistry;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes' part of {@code heliograph apply} and {@code cluster export}: reads and replaces the {@link Declaration} of
 * clusters. {@link Declarations} has the rules.
 */
public record DeclarationsApi(LocalNode node, WriteHandler writes, Declarations declarations) {

    /** The nodes hash all waiting aliases whenever they compare their states. */
    private static final int MAX_WAITING = 10_000;

    @RequestSchema("declareCluster")
    record Declare(
            @JsonUnwrapped Declaration declaration,
            @Nullable HostPort initialMaster,
            boolean acceptUnboundedLoss,
            boolean force,
            boolean dryRun) {}

    @ResponseSchema("declareCluster")
    record Preview(
            @Nullable HostPort master,
            @JsonInclude(Include.NON_DEFAULT) boolean publishedOnly,
            @JsonInclude(Include.NON_EMPTY) List<String> serverChanges,
            @JsonInclude(Include.NON_EMPTY) List<String> warnings) {}

    @ResponseSchema(value = "Written", isPart = true)
    record AfterWrite(
            @Nullable HostPort master,
            @JsonInclude(Include.NON_DEFAULT) boolean publishedOnly) {}

    @ResponseSchema("listDeclarations")
    record Listing(Role role, Stream<Item> clusters) {}

    record Item(
            String alias,
            @Nullable HostPort master,
            boolean inScope,
            boolean paused,
            boolean promoting,
            Declaration declaration) {}

    public void addTo(Router router) {
        router.add("GET", "/v1/declarations", node.read(this::list))
                .addSlow("PUT", "/v1/clusters/{alias}/declaration", RouteAccess.WRITE, this::declare);
    }

    /**
     * Catches up, because the client compares its file with the response. Unlike {@code consistent=true}, that appends
     * nothing.
     */
    private ApiResponse list(ApiRequest request) {
        if (!node.tryCatchUp()) {
            return TopologyApi.notAvailable();
        }
        ClusterRegistry clusters = node.state().clusters();
        return ApiResponse.ok(new Listing(
                request.caller().role(),
                Stream.concat(
                        clusters.waiting().stream().map(alias -> item(request, alias, null)),
                        clusters.all().stream().map(cluster -> item(request, cluster.alias(), cluster)))));
    }

    private static Item item(ApiRequest request, String alias, @Nullable RegisteredCluster cluster) {
        boolean isInScope = request.caller().mayChange(alias);
        return cluster == null
                ? new Item(alias, null, isInScope, false, false, Declaration.of(null))
                : new Item(
                        alias,
                        cluster.master().address(),
                        isInScope,
                        Declarations.isPaused(cluster),
                        cluster.isChangingMaster(),
                        Declaration.of(cluster.settings().orElse(null)));
    }

    private CompletableFuture<ApiResponse> declare(ApiRequest request) {
        String alias = Fields.alias(request);
        Declare body = Json.body(request.body(), Declare.class);
        Optional<ClusterSettings> given = HttpProblem.require(body.declaration().settings());
        boolean isDryRun = DryRuns.isRequested(request, body.dryRun());
        node.catchUp();
        // the state machine refuses the write itself
        node.state()
                .clusters()
                .formerAliases()
                .current(alias)
                .filter(current -> isDryRun)
                .ifPresent(current -> {
                    throw HttpProblem.conflict(
                            alias + " has been renamed to " + current + "; declare it under that alias");
                });
        RegisteredCluster known = node.state().clusters().get(alias).orElse(null);
        ClusterSettings current = known == null ? null : known.settings().orElse(null);
        ClusterSettings declared = given.map(
                        each -> HttpProblem.valid("", () -> Declaration.withAdmitted(each, current)))
                .orElse(null);
        HostPort initial = body.initialMaster();
        if (initial != null && known == null) {
            ClustersApi.checkOwnership(request, declarations.service(), alias, initial);
        }
        if (declared != null || (known != null && known.monitoring().isPresent())) {
            SettingsApi.requireAdmin(request, "configuring a monitored cluster");
        }
        Capacity.OF_THIS_NODE.checkCluster(node.state(), alias, declared == null ? List.of() : declared.servers());
        if (known == null
                && declared == null
                && node.state().clusters().waiting().size() >= MAX_WAITING) {
            throw new HttpProblem(ProblemKind.FULL, MAX_WAITING + " clusters wait for their first master already");
        }
        Declarations.Plan plan = HttpProblem.require(declarations.plan(
                alias, known, declared, new Declarations.Overrides(body.force(), body.acceptUnboundedLoss(), initial)));
        if (isDryRun) {
            return CompletableFuture.completedFuture(ApiResponse.ok(new Preview(
                    plan.master(),
                    plan.isOnlyPublished(),
                    plan.isOnlyPublished() ? List.of() : Declarations.serverChanges(known, declared, plan.master()),
                    known == null ? List.of() : SetupText.leftovers(known, declared))));
        }
        return writes.write(request, plan.write())
                .thenApply(response -> response.withFields(new AfterWrite(
                        node.state()
                                .clusters()
                                .get(alias)
                                .map(each -> each.master().address())
                                .orElse(null),
                        plan.isOnlyPublished())));
    }
}

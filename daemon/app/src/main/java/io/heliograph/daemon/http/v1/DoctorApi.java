package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.admin.Declaration;
import io.heliograph.daemon.admin.Declarations;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.LazyList;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.failover.db.OptionFile;
import io.heliograph.failover.db.ServerNeeds;
import io.heliograph.failover.model.Checklist;
import io.heliograph.failover.preflight.Doctor.Origin;
import io.heliograph.failover.preflight.Preflights;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * {@code POST /v1/clusters/{alias}/doctor}. Like a dry run, it needs the role {@code write}, because it uses the admin
 * login; with a declaration, the role {@code admin}.
 */
public record DoctorApi(LocalNode node, Preflights preflights, Declarations declarations) {

    @RequestSchema("checkCluster")
    record Examine(
            boolean rebuild,
            @Nullable List<String> allowUsers,
            @Nullable Declaration declaration,
            @Nullable HostPort master) {

        Set<String> allowedUsers() {
            return Set.copyOf(Fields.orEmpty(allowUsers));
        }
    }

    @ResponseSchema("Checklist")
    record Result(
            String alias,
            HostPort master,
            boolean masterUnknown,
            boolean ok,
            LazyList<Check> checks,
            LazyList<Server> servers,
            NewServer newServer) {}

    record Check(@Nullable HostPort server, Checklist.Need neededFor, Checklist.State state, String message) {}

    record Server(
            HostPort server,
            @JsonUnwrapped Needs needs,
            @JsonUnwrapped OptionFile optionFile) {}

    record NewServer(@JsonUnwrapped Needs needs, boolean hasSuperReadOnly) {}

    record Needs(
            List<Account> accounts,
            List<String> semiSyncPlugins,
            boolean clonePlugin,
            boolean lockPlugin,
            boolean flushCommits,
            boolean connectErrors,
            @Nullable String writableReplicaId,
            List<String> gaps) {

        static Needs of(ServerNeeds needs) {
            return new Needs(
                    needs.accounts().stream().map(Account::of).toList(),
                    needs.semiSyncPlugins(),
                    needs.clonePlugin(),
                    needs.lockPlugin(),
                    needs.flushCommits(),
                    needs.connectErrors(),
                    needs.writableReplicaId(),
                    needs.gaps());
        }
    }

    record Account(
            String user,
            String host,
            String login,
            boolean ofCluster,
            boolean forNode,
            boolean denied,
            List<String> privileges) {

        static Account of(ServerNeeds.Account account) {
            return new Account(
                    account.user(),
                    account.host(),
                    account.login(),
                    account.isOfCluster(),
                    account.isForNode(),
                    account.isDenied(),
                    account.privileges());
        }
    }

    public void addTo(Router router) {
        router.addSlow("POST", "/v1/clusters/{alias}/doctor", RouteAccess.WRITE, this::check);
    }

    private CompletableFuture<ApiResponse> check(ApiRequest request) {
        Examine body = Fields.optionalBody(request, Examine.class);
        if (body.declaration() != null) {
            return CompletableFuture.completedFuture(checkDeclared(request, body, body.declaration()));
        } else if (body.master() != null) {
            throw Fields.invalid("master", "needs a declaration");
        }
        node.catchUp(); // account statements are for the current master only
        RegisteredCluster cluster = node.cluster(request.path("alias"));
        Monitoring monitoring =
                cluster.monitoring().orElseThrow(() -> HttpProblem.conflict(ClustersApi.notMonitored(cluster.alias())));
        requireMySql(cluster.alias(), monitoring.kind());
        Checklist checklist =
                preflights.doctor().check(cluster, Origin.REGISTERED, body.rebuild(), body.allowedUsers());
        return CompletableFuture.completedFuture(
                respond(cluster.alias(), cluster.master().address(), false, checklist));
    }

    private static void requireMySql(String alias, Monitoring.Kind kind) {
        if (kind != Monitoring.Kind.MYSQL) {
            throw HttpProblem.conflict("doctor supports only MySQL and MariaDB; heliograph cluster show " + alias
                    + " shows whether the nodes can log in");
        }
    }

    /** Checks the servers of a {@link Declaration}, which need not be registered. Commits nothing. */
    private ApiResponse checkDeclared(ApiRequest request, Examine body, Declaration declaration) {
        SettingsApi.requireAdmin(request, "naming servers");
        String alias = Fields.alias(request);
        ClusterSettings declared = HttpProblem.require(declaration.settings())
                .orElseThrow(() -> Fields.invalid("declaration", "has no servers"));
        requireMySql(alias, declared.kind());
        if (body.master() != null && !declared.servers().contains(body.master())) {
            throw Fields.invalid("master", "is not one of the servers");
        }
        node.catchUp();
        Declarations.Examined examined = HttpProblem.require(
                declarations.examine(alias, declared, body.master(), body.rebuild(), body.allowedUsers()));
        return respond(alias, examined.master(), examined.isMasterUnknown(), examined.checklist());
    }

    private static ApiResponse respond(String alias, HostPort master, boolean isMasterUnknown, Checklist checklist) {
        return ApiResponse.ok(new Result(
                alias,
                master,
                isMasterUnknown,
                checklist.isOk(),
                LazyList.of(
                        checklist.checks(),
                        each -> new Check(each.server(), each.need(), each.state(), each.message())),
                LazyList.of(
                        checklist.remedies(),
                        each -> new Server(each.server(), Needs.of(each.needs()), each.optionFile())),
                new NewServer(Needs.of(checklist.newServer()), checklist.hasSuperReadOnly())));
    }
}

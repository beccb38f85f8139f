package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.core.auth.KnownTokens;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.Durations;
import io.heliograph.core.config.TokensFile;
import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.TokenRevocation;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.daemon.json.NotEmpty;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.fsm.AccessTokens;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code /v1/tokens}: lists, creates, confirms and revokes the API tokens of the group. */
public final class TokensApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** @param clusters an empty list is probably a client's mistake, and must not yield a token for all clusters */
    @RequestSchema("createToken")
    record Create(
            String name,
            Role role,
            @NotEmpty @Nullable List<String> clusters,
            @Nullable String expiresIn,
            @Nullable String hash) {}

    @ResponseSchema("createToken")
    record Created(
            String name,
            String role,
            List<String> clusters,
            @JsonInclude(Include.NON_NULL) @Nullable String token) {}

    @ResponseSchema("Token")
    record Listed(
            String name,
            String role,
            List<String> clusters,
            boolean inFile,
            boolean suspended,
            @JsonUnwrapped @Nullable Lifetime lifetime) {}

    record Lifetime(
            String createdBy, Instant created, @Nullable Instant expires, boolean expired) {}

    @ResponseSchema("revokeToken")
    record Revoked(String name, List<String> notAsked) {}

    @ResponseSchema("confirmToken")
    record Confirmed(String name, List<String> notAsked) {}

    private static final QueryFormat<String, String> TOKENS_FILE_QUERY = new QueryFormat<>(
            "tokens-file",
            QueriesProto.TokensFileRequest.getDefaultInstance(),
            QueriesProto.TokensFileResponse.getDefaultInstance()) {};

    private final LocalNode node;
    private final WriteService service;
    private final WriteHandler writes;
    private final KnownTokens accepted;
    private final GroupQuery<String, String> fileHashes;
    private final InstantSource clock;

    public TokensApi(
            LocalNode node, WriteService service, WriteHandler writes, KnownTokens accepted, InstantSource clock) {
        this.node = node;
        this.service = service;
        this.writes = writes;
        this.accepted = accepted;
        this.clock = clock;
        this.fileHashes = new GroupQuery<>(
                node.log(),
                TOKENS_FILE_QUERY,
                name -> CompletableFuture.completedFuture(
                        Optional.ofNullable(accepted.ofFile().get(name))
                                .map(token -> token.hash().toString())
                                .orElse("")));
    }

    public void addTo(Router router) {
        router.add("GET", "/v1/tokens", RouteAccess.SECRET, node.read(request -> list()))
                .add("POST", "/v1/tokens", RouteAccess.ADMIN, this::create)
                .add("POST", "/v1/tokens/{name}/confirm", RouteAccess.ADMIN, this::confirm)
                .add("DELETE", "/v1/tokens/{name}", RouteAccess.ADMIN, this::revoke);
    }

    /** The hashes of this name in the tokens files of all nodes, by node; empty text if a file does not have it. */
    private Map<String, Optional<String>> inFiles(String name) {
        Map<String, Optional<String>> found = new TreeMap<>();
        fileHashes.broadcast(name, TIMEOUT).join().forEach((member, hash) -> found.put(member.id(), hash));
        return found;
    }

    private ApiResponse list() {
        Stream<Listed> inFile = accepted.ofFile().entrySet().stream()
                .map(each -> new Listed(
                        each.getKey(),
                        each.getValue().role().word(),
                        each.getValue().clusters(),
                        true,
                        each.getValue().isSuspended(),
                        null));
        AccessTokens ofGroup = node.state().tokens();
        Stream<Listed> inGroup = ofGroup.byName().values().stream()
                .map(token -> new Listed(
                        token.name(),
                        token.role(),
                        token.clusters(),
                        false,
                        ofGroup.isSuspended(token.name()),
                        lifetime(token)));
        return ApiResponse.list(Stream.concat(inFile, inGroup));
    }

    private Lifetime lifetime(AccessToken token) {
        return new Lifetime(
                token.createdBy(),
                Instant.ofEpochMilli(token.createdAt()),
                token.expiresAt() == 0 ? null : Instant.ofEpochMilli(token.expiresAt()),
                token.isExpired(clock.millis()));
    }

    private ApiResponse create(ApiRequest request) {
        Create body = Json.body(request.body(), Create.class);
        String name = HttpProblem.checked("", body.name(), TokensFile::checkName);
        Role role = body.role();
        List<String> clusters = Fields.orEmpty(body.clusters());
        Fields.valid("clusters", " ", () -> {
            Tokens.checkClustersOfNewToken(role, clusters);
            return clusters;
        });
        long now = clock.millis();
        long expiresAt = Optional.ofNullable(body.expiresIn())
                .map(text -> now
                        + Durations.parse(text)
                                .filter(duration -> !duration.isZero())
                                .orElseThrow(() -> HttpProblem.badRequest(InvalidField.subject("expiresIn") + ": '"
                                                + text + "' " + Durations.HINT)
                                        .about("expiresIn"))
                                .toMillis())
                .orElse(0L);
        inFiles(name).forEach((id, hash) -> {
            if (!hash.orElse("").isEmpty()) {
                throw HttpProblem.conflict(
                        "the tokens file of node " + id + " has a token '" + name + "'; choose another name");
            }
        });
        String secret = SecretHash.generate();
        Optional<String> given = Optional.ofNullable(body.hash());
        SecretHash hash = given.map(text -> HttpProblem.valid("hash ", () -> SecretHash.parse(text)))
                .orElseGet(() -> SecretHash.ofGenerated(secret));
        AccessToken token = new AccessToken(
                name, role.word(), clusters, hash.toString(), request.caller().nameInHistory(), now, expiresAt);
        WriteOutcome outcome = writes.commit(request, () -> service.append(new Command.CreateToken(token)));
        if (!(outcome instanceof WriteOutcome.Committed)) {
            return WriteHandler.problem(outcome);
        }
        return ApiResponse.ok(
                new Created(name, role.word(), clusters, given.isEmpty() ? Tokens.bearer(name, secret) : null));
    }

    private ApiResponse revoke(ApiRequest request) {
        String name = request.path("name");
        List<String> otherAdmins = HttpProblem.require(TokenRevocation.remainingAdmins(accepted.get(), name));
        Map<String, Optional<String>> inFiles = inFiles(name);
        WriteOutcome outcome = writes.commit(
                request, () -> service.append(new Command.RevokeToken(name, hashes(inFiles), otherAdmins)));
        return outcome instanceof WriteOutcome.Committed
                ? ApiResponse.ok(new Revoked(name, notAsked(inFiles)))
                : WriteHandler.problem(outcome);
    }

    private ApiResponse confirm(ApiRequest request) {
        String name = request.path("name");
        Map<String, Optional<String>> inFiles = inFiles(name);
        WriteOutcome outcome =
                writes.commit(request, () -> service.append(new Command.ConfirmToken(name, hashes(inFiles))));
        return outcome instanceof WriteOutcome.Committed
                ? ApiResponse.ok(new Confirmed(name, notAsked(inFiles)))
                : WriteHandler.problem(outcome);
    }

    private static List<String> hashes(Map<String, Optional<String>> inFiles) {
        return inFiles.values().stream()
                .flatMap(Optional::stream)
                .filter(hash -> !hash.isEmpty())
                .distinct()
                .toList();
    }

    private static List<String> notAsked(Map<String, Optional<String>> inFiles) {
        return inFiles.entrySet().stream()
                .filter(each -> each.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .toList();
    }
}

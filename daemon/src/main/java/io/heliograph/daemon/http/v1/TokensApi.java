package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.daemon.auth.KnownTokens;
import io.heliograph.daemon.auth.Role;
import io.heliograph.daemon.auth.SecretHash;
import io.heliograph.daemon.auth.Tokens;
import io.heliograph.daemon.auth.Tokens.Token;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.config.TokensFile;
import io.heliograph.daemon.group.GroupQuery;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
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

/** {@code /v1/tokens}: lists, creates and revokes the API tokens of the group. */
public final class TokensApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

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
                "tokens-file",
                new GroupQuery.Type<>() {},
                new GroupQuery.Type<>() {},
                name -> CompletableFuture.completedFuture(
                        Optional.ofNullable(accepted.ofFile().get(name))
                                .map(token -> token.hash().toString())
                                .orElse("")));
    }

    public void addTo(Router router) {
        router.add("GET", "/v1/tokens", RouteAccess.SECRET, node.read(request -> list()))
                .add("POST", "/v1/tokens", RouteAccess.ADMIN, this::create)
                .add("DELETE", "/v1/tokens/{name}", RouteAccess.ADMIN, this::revoke);
    }

    /** The hashes of this name in the tokens files of all nodes, by node; empty text if a file does not have it. */
    private Map<String, Optional<String>> inFiles(String name) {
        Map<String, Optional<String>> found = new TreeMap<>();
        fileHashes.broadcast(name, TIMEOUT).join().forEach((member, hash) -> found.put(member.id(), hash));
        return found;
    }

    private ApiResponse list() {
        Stream<ObjectNode> inFile = accepted.ofFile().entrySet().stream().map(each -> json(
                        each.getKey(),
                        each.getValue().role().word(),
                        each.getValue().clusters())
                .put("inFile", true));
        Stream<ObjectNode> inGroup = node.state().tokens().byName().values().stream()
                .map(token -> json(token.name(), token.role(), token.clusters())
                        .put("inFile", false)
                        .put("createdBy", token.createdBy())
                        .put("created", time(token.createdAt()))
                        .put("expires", token.expiresAt() == 0 ? null : time(token.expiresAt()))
                        .put("expired", token.isExpired(clock.millis())));
        return ApiResponse.ok(Json.list(Stream.concat(inFile, inGroup)));
    }

    private static ObjectNode json(String name, String role, List<String> clusters) {
        return Json.object().put("name", name).put("role", role).set("clusters", Json.array(clusters));
    }

    private static String time(long millis) {
        return Instant.ofEpochMilli(millis).toString();
    }

    private ApiResponse create(ApiRequest request) {
        ObjectNode body = Json.body(request.body(), List.of("name", "role", "clusters", "expiresIn", "hash"));
        String name = HttpProblem.checked("", Json.requiredText(body, "name"), TokensFile::checkName);
        Role role = Role.of(Json.requiredText(body, "role"))
                .orElseThrow(() -> HttpProblem.badRequest("role should be read, write or admin"));
        List<String> clusters = Json.texts(body, "clusters");
        HttpProblem.checked("the field clusters ", clusters, given -> Tokens.checkClusters(role, given));
        long now = clock.millis();
        long expiresAt = Json.text(body, "expiresIn")
                .map(text -> now
                        + Durations.parse(text)
                                .filter(duration -> !duration.isZero())
                                .orElseThrow(() ->
                                        HttpProblem.badRequest("the field expiresIn: '" + text + "' " + Durations.HINT))
                                .toMillis())
                .orElse(0L);
        inFiles(name).forEach((id, hash) -> {
            if (!hash.orElse("").isEmpty()) {
                throw HttpProblem.conflict(
                        "the tokens file of node " + id + " has a token '" + name + "'; choose another name");
            }
        });
        String secret = SecretHash.generate();
        Optional<String> given = Json.text(body, "hash");
        SecretHash hash = given.map(text -> HttpProblem.valid("hash ", () -> SecretHash.parse(text)))
                .orElseGet(() -> SecretHash.ofGenerated(secret));
        AccessToken token = new AccessToken(
                name, role.word(), clusters, hash.toString(), request.caller().nameInHistory(), now, expiresAt);
        WriteOutcome outcome = writes.commit(request, () -> service.append(new Command.CreateToken(token)));
        if (!(outcome instanceof WriteOutcome.Committed)) {
            return WriteHandler.problem(outcome);
        }
        ObjectNode created = json(name, role.word(), clusters);
        if (given.isEmpty()) {
            created.put("token", Tokens.bearer(name, secret));
        }
        return ApiResponse.ok(created);
    }

    private ApiResponse revoke(ApiRequest request) {
        String name = request.path("name");
        Tokens known = accepted.get();
        // another node can have it in its file
        boolean mayBeLast =
                (isAdmin(known.tokens().get(name)) || !known.tokens().containsKey(name))
                        && known.certificates().values().stream().noneMatch(caller -> caller.role() == Role.ADMIN);
        List<String> others = known.tokens().entrySet().stream()
                .filter(each -> !each.getKey().equals(name) && isAdmin(each.getValue()))
                .map(each -> each.getValue().hash().toString())
                .toList();
        if (isAdmin(known.tokens().get(name)) && mayBeLast && others.isEmpty()) {
            throw HttpProblem.conflict(
                    "'" + name + "' is the only token that can always create others; create another one first");
        }
        Map<String, Optional<String>> inFiles = inFiles(name);
        List<String> hashes = inFiles.values().stream()
                .flatMap(Optional::stream)
                .filter(hash -> !hash.isEmpty())
                .distinct()
                .toList();
        WriteOutcome outcome = writes.commit(
                request, () -> service.append(new Command.RevokeToken(name, hashes, mayBeLast ? others : List.of())));
        if (!(outcome instanceof WriteOutcome.Committed)) {
            return WriteHandler.problem(outcome);
        }
        ObjectNode revoked = Json.object().put("name", name);
        revoked.set(
                "notAsked",
                Json.array(inFiles.entrySet().stream()
                        .filter(each -> each.getValue().isEmpty())
                        .map(Map.Entry::getKey)
                        .toList()));
        return ApiResponse.ok(revoked);
    }

    /** Whether this is an admin token that can always create others. */
    private boolean isAdmin(@Nullable Token token) {
        return token != null && token.role() == Role.ADMIN && token.expiresAt() == 0;
    }
}

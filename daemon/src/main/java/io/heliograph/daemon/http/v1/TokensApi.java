package io.heliograph.daemon.http.v1;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.heliograph.command.AccessToken;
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
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.masters.WriteOutcome;
import io.heliograph.daemon.masters.WriteService;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code /v1/tokens}: who may call the API of every node. */
public final class TokensApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * @param clusters null for all
     * @param hash null lets the node generate the secret
     */
    private record NewToken(
            String name,
            String role,
            @Nullable List<String> clusters,
            @Nullable String expiresIn,
            @Nullable String hash) {}

    /**
     * @param token null if the client gave the hash
     */
    private record Created(
            String name, String role, List<String> clusters, @JsonInclude(NON_NULL) @Nullable String token) {}

    /**
     * @param origin null for a token in this node's tokens file
     */
    private record Listed(
            String name, String role, List<String> clusters, boolean inFile, @JsonUnwrapped @Nullable Origin origin) {}

    private record Origin(String createdBy, Instant created, @Nullable Instant expires, boolean expired) {}

    private record Revoked(String name, List<String> notAsked) {}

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

    private Map<String, AccessToken> ofGroup() {
        return node.machine().state().tokens().byName();
    }

    /** The hashes of this name in the tokens files of all nodes, by node; empty text if a file does not have it. */
    private Map<String, Optional<String>> inFiles(String name) {
        Map<String, Optional<String>> found = new TreeMap<>();
        fileHashes.askAll(name, TIMEOUT).join().forEach((member, hash) -> found.put(member.id(), hash));
        return found;
    }

    private ApiResponse list() {
        List<Listed> list = new ArrayList<>();
        accepted.ofFile()
                .forEach(
                        (name, token) -> list.add(new Listed(name, token.role().word(), token.clusters(), true, null)));
        for (AccessToken token : ofGroup().values()) {
            Origin origin = new Origin(
                    token.createdBy(),
                    Instant.ofEpochMilli(token.createdAt()),
                    token.expiresAt() == 0 ? null : Instant.ofEpochMilli(token.expiresAt()),
                    token.isExpired(clock.millis()));
            list.add(new Listed(token.name(), token.role(), token.clusters(), false, origin));
        }
        return ApiResponse.json(200, list);
    }

    private ApiResponse create(ApiRequest request) {
        NewToken body = request.body(NewToken.class);
        String name = body.name();
        HttpProblem.valid("", () -> {
            TokensFile.checkName(name);
            return name;
        });
        Role role = Role.of(body.role())
                .orElseThrow(() -> new HttpProblem(ProblemKind.BAD_REQUEST, "role should be read, write or admin"));
        List<String> clusters = Objects.requireNonNullElse(body.clusters(), List.of());
        if (body.clusters() != null && clusters.isEmpty()) {
            // would allow all clusters, although the client may have meant none
            throw new HttpProblem(ProblemKind.BAD_REQUEST, "the field clusters should be a list with values");
        }
        if (clusters.size() > AccessToken.MAX_CLUSTERS || !clusters.stream().allMatch(TokensFile::isClusters)) {
            throw new HttpProblem(
                    ProblemKind.BAD_REQUEST,
                    "clusters " + TokensFile.CLUSTERS + ", at most " + AccessToken.MAX_CLUSTERS + " of them");
        }
        long now = clock.millis();
        long expiresAt = Optional.ofNullable(body.expiresIn())
                .map(text -> now
                        + Durations.parse(text)
                                .filter(duration -> !duration.isZero())
                                .orElseThrow(() -> new HttpProblem(
                                        ProblemKind.BAD_REQUEST, "expiresIn '" + text + "' " + Durations.HINT))
                                .toMillis())
                .orElse(0L);
        inFiles(name).forEach((id, hash) -> {
            if (!hash.orElse("").isEmpty()) {
                throw new HttpProblem(
                        ProblemKind.CONFLICT,
                        "the tokens file of node " + id + " has a token '" + name + "'; choose another name");
            }
        });
        String secret = SecretHash.generate();
        Optional<String> given = Optional.ofNullable(body.hash());
        SecretHash hash = given.map(text -> HttpProblem.valid("hash ", () -> SecretHash.parse(text)))
                .orElseGet(() -> SecretHash.ofGenerated(secret));
        AccessToken token = new AccessToken(
                name, role.word(), clusters, hash.toString(), request.caller().nameInHistory(), now, expiresAt);
        WriteOutcome outcome = writes.commit(request, () -> service.createToken(token));
        if (!(outcome instanceof WriteOutcome.Committed)) {
            return WriteHandler.problem(outcome);
        }
        String bearer = given.isEmpty() ? Tokens.bearer(name, secret) : null;
        return ApiResponse.json(200, new Created(name, role.word(), clusters, bearer));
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
            throw new HttpProblem(
                    ProblemKind.CONFLICT,
                    "'" + name + "' is the only token that can always create others; create another one first");
        }
        Map<String, Optional<String>> inFiles = inFiles(name);
        List<String> hashes = inFiles.values().stream()
                .flatMap(Optional::stream)
                .filter(hash -> !hash.isEmpty())
                .distinct()
                .toList();
        WriteOutcome outcome =
                writes.commit(request, () -> service.revokeToken(name, hashes, mayBeLast ? others : List.of()));
        if (!(outcome instanceof WriteOutcome.Committed)) {
            return WriteHandler.problem(outcome);
        }
        List<String> notAsked = inFiles.entrySet().stream()
                .filter(each -> each.getValue().isEmpty())
                .map(Map.Entry::getKey)
                .toList();
        return ApiResponse.json(200, new Revoked(name, notAsked));
    }

    /** Whether it can always create other tokens. */
    private boolean isAdmin(@Nullable Token token) {
        return token != null && token.role() == Role.ADMIN && token.clusters().isEmpty() && token.expiresAt() == 0;
    }
}

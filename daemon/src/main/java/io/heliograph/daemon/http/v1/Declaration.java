package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverRestrictions;
import io.heliograph.command.Master;
import io.heliograph.command.Monitoring;
import io.heliograph.command.RoleState;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The schema {@code Declaration} of {@code openapi.yaml}: all settings of a cluster. Unlike in a {@link SettingsPatch},
 * an absent field has its default. An unmonitored cluster has no fields. The command line and the nodes both validate a
 * declaration here, by the rules of {@code cluster configure}.
 */
public final class Declaration {

    /**
     * The JSON fields of a declaration: {@code servers}, and each setting of a {@link SettingsPatch}. It has no fields
     * that add or remove servers, because it lists all of them.
     */
    static final List<String> FIELDS = Stream.concat(
                    Stream.of("servers"), SettingsPatch.FIELDS.stream().filter(field -> !List.of(
                                    "addServers", "removeServers", "monitor", "force")
                            .contains(field)))
            .toList();

    private Declaration() {}

    /**
     * Returns the form in which equal settings have equal JSON: sorted servers, and no field that has its default. Any
     * thread may call it.
     *
     * @throws IllegalArgumentException with one line about the first invalid field
     */
    public static ObjectNode canonical(ObjectNode declaration) {
        try {
            return of(parse(declaration));
        } catch (HttpProblem e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /**
     * @return null for an unmonitored cluster
     * @throws HttpProblem if a field is invalid
     */
    static @Nullable ClusterSettings parse(ObjectNode declaration) {
        if (FIELDS.stream().noneMatch(declaration::hasNonNull)) {
            return null;
        }
        List<HostPort> servers = Fields.addresses(declaration, "servers")
                .filter(list -> !list.isEmpty())
                .orElseThrow(() -> Fields.invalid("servers", "is missing; only a monitored cluster has settings"));
        return new SettingsPatch(declaration, servers).applyTo(null, servers.get(0));
    }

    /**
     * The cluster as it would be registered, before its automatic failover is enabled. For checks only: it has no keys
     * and no revision.
     */
    static RegisteredCluster cluster(String alias, HostPort master, ClusterSettings declared) {
        FailoverPolicy wanted = declared.policy();
        return new RegisteredCluster(
                alias,
                master,
                "",
                new Master(master, "", ""),
                Revision.NONE,
                0,
                new Monitoring(
                        declared.kind(),
                        declared.servers(),
                        declared.placement(),
                        List.of(),
                        List.of(),
                        RoleState.NONE),
                new FailoverPolicy(
                        FailoverPolicy.Mode.MANUAL,
                        SemiSync.NONE,
                        wanted.isStrict(),
                        wanted.maxDataLossMillis(),
                        wanted.noPromote(),
                        wanted.timing(),
                        false),
                null,
                FailoverRestrictions.NONE);
    }

    /** Renders settings in the {@link #canonical} form. */
    static ObjectNode of(@Nullable ClusterSettings settings) {
        if (settings == null) {
            return Json.object();
        }
        ObjectNode defaults = allFields(new ClusterSettings(Monitoring.Kind.MYSQL, settings.servers()));
        ObjectNode json = allFields(settings);
        json.properties()
                .removeIf(field ->
                        !field.getKey().equals("servers") && field.getValue().equals(defaults.get(field.getKey())));
        return json;
    }

    private static ObjectNode allFields(ClusterSettings settings) {
        ObjectNode json = ClusterJson.settings(settings).retain(FIELDS);
        return json.put("maxDataLoss", json.path("maxDataLoss").asText("0s"));
    }

    /**
     * Returns the patch that changes the current settings to the declared ones.
     *
     * @param current null for an unmonitored cluster
     * @param declared null stops monitoring
     */
    static SettingsPatch patch(
            @Nullable ClusterSettings current, @Nullable ClusterSettings declared, boolean isForced) {
        if (declared == null) {
            return new SettingsPatch(Json.object().put("monitor", false), List.of());
        }
        ObjectNode body = allFields(declared).put("force", isForced);
        ObjectNode dataCentres = body.withObjectProperty("dataCentres");
        declared.servers()
                .forEach(server -> dataCentres.put(
                        server.toString(), declared.placement().dataCentres().get(server)));
        List<HostPort> before = current == null ? List.of() : current.servers();
        body.set(
                "removeServers",
                ClusterJson.addresses(before.stream()
                        .filter(server -> !declared.servers().contains(server))
                        .toList()));
        return new SettingsPatch(body, declared.servers());
    }
}

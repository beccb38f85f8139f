package io.heliograph.daemon.http.v1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.ClusterSettings;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FailoverPolicy.Timing;
import io.heliograph.command.Monitoring;
import io.heliograph.command.Placement;
import io.heliograph.command.SemiSync;
import io.heliograph.daemon.config.Durations;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.net.HostPort;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings that one request changes. Whatever the request does not name keeps its value, so applying a patch twice
 * has the effect of applying it once.
 *
 * @param body the JSON body of the request. The patch reads the fields in {@link #FIELDS}; the caller has rejected
 *     unknown ones
 * @param added servers to monitor in addition to the current ones
 */
record SettingsPatch(ObjectNode body, List<HostPort> added) {

    /** The body of {@code PATCH /v1/clusters/{alias}}. */
    static final List<String> FIELDS = List.of(
            "kind",
            "addServers",
            "removeServers",
            "dataCentres",
            "monitor",
            "autoFailover",
            "autoRebuild",
            "strict",
            "maxDataLoss",
            "failoverDelay",
            "stallTimeout",
            "cooldown",
            "noPromote",
            "prefer",
            "sameDcOnly",
            "force");

    /** The nodes probe about once a second, and need a few probes to declare a master dead. */
    private static final Duration MIN_DATA_LOSS = Duration.ofSeconds(3);

    /** The nodes keep the master's GTID positions for one minute. */
    private static final Duration MAX_DATA_LOSS = Duration.ofSeconds(50);

    private static final Duration MAX_FAILOVER_DELAY = Duration.ofMinutes(10);
    private static final Duration MAX_COOLDOWN = Duration.ofDays(30);

    private static final Pattern DATA_CENTRE = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");

    boolean isForced() {
        return Json.flag(body, "force");
    }

    /**
     * Returns the new settings. If automatic failover stays on, they keep the semi-sync settings that were verified
     * before.
     *
     * @param current null for an unmonitored cluster
     * @return null if the cluster is not to be monitored
     * @throws HttpProblem 400 if a value is invalid, or the resulting settings contradict each other
     */
    @Nullable
    ClusterSettings applyTo(@Nullable ClusterSettings current, HostPort master) {
        if (!Fields.optionalFlag(body, "monitor").orElse(true)) {
            if (body.size() > (body.has("force") ? 2 : 1)) {
                throw Fields.invalid("monitor", "stops monitoring, and cannot be combined with other settings");
            }
            return null;
        }
        if (current == null && added.isEmpty()) {
            throw HttpProblem.conflict(
                    "the cluster is not monitored; name its servers, the master included, with --server");
        }
        List<HostPort> servers = servers(current == null ? List.of() : current.servers(), master);
        Monitoring.Kind kind = Fields.kind(body).orElse(current == null ? Monitoring.Kind.MYSQL : current.kind());
        FailoverPolicy policy = policy(current == null ? FailoverPolicy.NONE : current.policy(), servers);
        if (policy.isAutomatic() && kind != Monitoring.Kind.MYSQL) {
            throw HttpProblem.conflict("automatic failover supports only MySQL and MariaDB");
        }
        if (policy.isStrict() && policy.maxDataLossMillis() > 0) {
            throw HttpProblem.badRequest(
                    "--strict needs semi-synchronous replication, and cannot be combined with a maximum data loss; add --no-strict or --max-data-loss none");
        }
        if (policy.isAutoRebuild() && !policy.isAutomatic()) {
            throw HttpProblem.badRequest(
                    "--auto-rebuild needs automatic failover; add --auto-failover or --no-auto-rebuild");
        }
        if (policy.isAutoRebuild() && policy.maxDataLossMillis() > 0) {
            throw HttpProblem.badRequest(
                    "--auto-rebuild cannot be combined with a maximum data loss, because it would erase acknowledged writes; add --no-auto-rebuild or --max-data-loss none");
        }
        Placement placement = placement(current == null ? Placement.NONE : current.placement(), servers);
        return HttpProblem.valid("", () -> new ClusterSettings(kind, servers, policy, placement));
    }

    private List<HostPort> servers(List<HostPort> current, HostPort master) {
        List<HostPort> removed = Fields.addresses(body, "removeServers").orElse(List.of());
        if (removed.contains(master)) {
            throw Fields.invalid("removeServers", "names the master, " + master + "; switch over first");
        }
        removed.stream().filter(added::contains).findFirst().ifPresent(server -> {
            throw Fields.invalid("removeServers", "names " + server + ", which is also added");
        });
        // The master is not added implicitly: the role write can publish any host, and the nodes would send it their
        // password.
        if (current.isEmpty() && !added.contains(master)) {
            throw HttpProblem.badRequest("the servers do not include the master; add --server " + master);
        }
        return Stream.concat(current.stream(), added.stream())
                .filter(server -> !removed.contains(server))
                .distinct()
                .toList();
    }

    private FailoverPolicy policy(FailoverPolicy current, List<HostPort> servers) {
        FailoverPolicy.Mode mode = Fields.optionalFlag(body, "autoFailover")
                .map(isOn -> isOn ? FailoverPolicy.Mode.AUTOMATIC : FailoverPolicy.Mode.MANUAL)
                .orElse(current.mode());
        return new FailoverPolicy(
                mode,
                mode == FailoverPolicy.Mode.AUTOMATIC ? current.semiSync() : SemiSync.NONE,
                Fields.optionalFlag(body, "strict").orElse(current.isStrict()),
                Json.text(body, "maxDataLoss")
                        .map(SettingsPatch::maxDataLossMillis)
                        .orElse(current.maxDataLossMillis()),
                serverList("noPromote", current.noPromote(), servers),
                timing(current.timing()),
                // turning automatic failover off, perhaps in an emergency, must not need a second option
                Fields.optionalFlag(body, "autoRebuild")
                        .orElse(current.isAutoRebuild() && mode == FailoverPolicy.Mode.AUTOMATIC));
    }

    private Timing timing(Timing current) {
        long delay = Timing.DEFAULT.delayMillis();
        long stall = Timing.DEFAULT.stallTimeoutMillis();
        return new Timing(
                millis("failoverDelay", delay, delay, MAX_FAILOVER_DELAY).orElse(current.delayMillis()),
                millis("stallTimeout", stall, stall, MAX_FAILOVER_DELAY).orElse(current.stallTimeoutMillis()),
                millis("cooldown", Timing.DEFAULT.cooldownMillis(), 0, MAX_COOLDOWN)
                        .orElse(current.cooldownMillis()));
    }

    /** The time in a field, which may also be {@code default}; empty if the field is absent. */
    private Optional<Long> millis(String field, long byDefault, long min, Duration max) {
        return Json.text(body, field)
                .map(text -> text.equals("default")
                        ? byDefault
                        : Durations.parse(text)
                                .map(Duration::toMillis)
                                .filter(millis -> millis >= min && millis <= max.toMillis())
                                .orElseThrow(() -> Fields.invalid(
                                        field,
                                        "should be a time from " + Durations.shortText(min) + " to "
                                                + Durations.shortText(max.toMillis())
                                                + ", such as 30s, or default, not '" + text + "'")));
    }

    private static long maxDataLossMillis(String text) {
        return Durations.parse(text.equals("none") ? "0s" : text)
                .filter(loss ->
                        loss.isZero() || (loss.compareTo(MIN_DATA_LOSS) >= 0 && loss.compareTo(MAX_DATA_LOSS) <= 0))
                .orElseThrow(() -> Fields.invalid(
                        "maxDataLoss",
                        "should be a time from " + Durations.text(MIN_DATA_LOSS) + " to "
                                + Durations.text(MAX_DATA_LOSS) + ", such as 5s, or none, not '" + text + "'"))
                .toMillis();
    }

    /** The list in the field, or else the current list without the removed servers. */
    private List<HostPort> serverList(String field, List<HostPort> current, List<HostPort> servers) {
        Optional<List<HostPort>> given = Fields.addresses(body, field);
        given.ifPresent(list -> list.forEach(server -> checkMonitored(field, server, servers)));
        return given.orElse(current).stream().filter(servers::contains).toList();
    }

    private static void checkMonitored(String field, HostPort server, List<HostPort> servers) {
        if (!servers.contains(server)) {
            throw Fields.invalid(field, "names " + server + ", which is not a monitored server of the cluster");
        }
    }

    private Placement placement(Placement current, List<HostPort> servers) {
        Map<HostPort, String> dataCentres = dataCentres(current.dataCentres(), servers);
        boolean isSameDcOnly = Fields.optionalFlag(body, "sameDcOnly").orElse(current.isSameDcOnly());
        List<String> undeclared = servers.stream()
                .filter(server -> !dataCentres.containsKey(server))
                .map(HostPort::toString)
                .toList();
        if (isSameDcOnly && !undeclared.isEmpty()) {
            throw HttpProblem.badRequest(
                    "--same-dc-only needs the data centre of every server, but none is declared for "
                            + String.join(", ", undeclared) + "; add, for example, --server " + undeclared.get(0)
                            + "@dc1");
        }
        return new Placement(dataCentres, serverList("prefer", current.preferred(), servers), isSameDcOnly);
    }

    /** Merges as RFC 7396 does: null deletes a declaration. */
    private Map<HostPort, String> dataCentres(Map<HostPort, String> current, List<HostPort> servers) {
        if (body.hasNonNull("dataCentres") && !body.get("dataCentres").isObject()) {
            throw Fields.invalid("dataCentres", "should be an object such as {\"db1:3306\":\"dc1\"}");
        }
        Map<HostPort, String> dataCentres = new HashMap<>(current);
        dataCentres.keySet().retainAll(servers);
        body.path("dataCentres").properties().forEach(each -> {
            HostPort server = Fields.address("dataCentres", each.getKey());
            checkMonitored("dataCentres", server, servers);
            JsonNode name = each.getValue();
            if (name.isNull()) {
                dataCentres.remove(server);
            } else if (name.isTextual() && DATA_CENTRE.matcher(name.asText()).matches()) {
                dataCentres.put(server, name.asText());
            } else {
                throw HttpProblem.badRequest("the data centre of " + server
                        + " should be 1 to 63 letters, digits, dots, underscores or hyphens, not " + name);
            }
        });
        return dataCentres;
    }
}

package io.heliograph.failover.db;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What is wrong with the configuration of a MySQL or MariaDB server. Each result continues a sentence whose subject is
 * the server. The arguments named {@code sources} are the rows of {@link Flavor#showReplicaStatus}.
 */
public final class ServerAdvice {

    private ServerAdvice() {}

    /** See {@link ServerStatus#replicationBlockers}. */
    public static List<String> replicationBlockers(
            Flavor flavor, Map<String, String> settings, List<Map<String, String>> sources) {
        Map<String, String> row = sources.isEmpty() ? Map.of() : sources.get(0);
        List<String> found = new ArrayList<>();
        if (sources.size() > 1
                || !row.getOrDefault(flavor.column("Channel_Name"), "").isEmpty()) {
            found.add("uses multi-source replication or a named channel");
        }
        unsupportedVersion(flavor).ifPresent(found::add);
        if (!flavor.usesGtids(settings, row)) {
            found.add("replicates without GTIDs");
        }
        return found;
    }

    /** Empty if the version is supported. */
    public static Optional<String> unsupportedVersion(Flavor flavor) {
        return flavor.requiredUpgrade()
                .map(oldest -> "runs version " + flavor.fullVersion + ", which is not supported; upgrade it to "
                        + oldest + " or newer");
    }

    /** See {@link ServerStatus#promotionBlockers}. */
    public static List<String> promotionBlockers(Map<String, String> settings, List<Map<String, String>> sources) {
        Map<String, String> row = sources.isEmpty() ? Map.of() : sources.get(0);
        List<String> found = new ArrayList<>();
        List<String> off = OptionFile.missingForBinaryLog(settings);
        if (!off.isEmpty()) {
            found.add("does not write replicated transactions to a binary log (" + String.join(", ", off) + ")");
        }

        if (!row.getOrDefault("SQL_Delay", "0").equals("0")) {
            found.add("is a delayed replica (SQL_Delay)");
        }
        if (!row.getOrDefault("Last_SQL_Error", "").isEmpty()) {
            found.add("has an applier error: " + row.get("Last_SQL_Error"));
        }
        return found;
    }

    /** See {@link ServerStatus#failoverWarnings}. */
    static List<String> failoverWarnings(ServerStatus status) {
        List<String> found = new ArrayList<>();
        if (!status.sources().isEmpty() && status.hasLongNetTimeout()) {
            found.add("needs " + status.netTimeoutSeconds() + " s to detect a dead master; set "
                    + status.flavor().netTimeoutVariable() + " to a few seconds");
        } else if (status.sources().isEmpty() && !status.isSemiSyncMaster()) {
            found.add("can lose committed transactions: semi-synchronous replication is off");
        } else if (status.sources().isEmpty()) {
            String waitPoint = status.semiSyncVariable(true, "wait_point");
            if (status.semiSyncTimeoutMillis() < ServerStatus.DAY_MILLIS) {
                found.add("would fall back to asynchronous replication when isolated: "
                        + status.semiSyncVariable(true, "timeout") + " is below a day");
            }
            if (!RoleSettings.WAIT_POINT.equals(status.settings().get(waitPoint))) {
                found.add("exposes transactions before a replica has them: " + waitPoint + " is not "
                        + RoleSettings.WAIT_POINT);
            }
            if (!status.waitsWithoutReplicas()) {
                found.add("would fall back to asynchronous replication when no replica is connected: "
                        + new RoleSettings(status).waitNoReplicaVariable() + " is off");
            }
        }
        return found;
    }
}

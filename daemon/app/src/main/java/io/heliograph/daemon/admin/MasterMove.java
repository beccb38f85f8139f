package io.heliograph.daemon.admin;

import io.heliograph.core.masters.Decision;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Where an operator wants a switchover or failover to begin and end. A null field allows any. */
public record MasterMove(
        @Nullable HostPort from,
        @Nullable String fromDataCentre,
        @Nullable HostPort to,
        @Nullable String toDataCentre) {

    public static final MasterMove ANY = new MasterMove(null, null, null, null);

    /**
     * Returns why the master need not move; empty if it must, or is changing.
     *
     * @param isMaster whether an address is the master's, in any spelling
     */
    public Decision<Optional<String>> whyUnneeded(RegisteredCluster cluster, Predicate<HostPort> isMaster) {
        HostPort master = cluster.master().address();
        String dataCentre = cluster.dataCentreOf(master).orElse(null);
        if (fromDataCentre != null && dataCentre == null) {
            return Decision.conflict(
                    "the data centre of the master " + master + " is not declared; run heliograph cluster configure "
                            + cluster.alias() + " --server " + master + "@DC");
        }
        boolean isElsewhere = (from != null && !isMaster.test(from))
                || (fromDataCentre != null && !fromDataCentre.equals(dataCentre));
        boolean hasArrived =
                (to != null && isMaster.test(to)) || (toDataCentre != null && toDataCentre.equals(dataCentre));
        return Decision.of(Optional.of("the master of " + cluster.alias() + " is " + master
                        + (dataCentre == null ? "" : " in " + dataCentre) + (isElsewhere ? unknownOrigin(cluster) : ""))
                .filter(unused ->
                        (isElsewhere || hasArrived) && !cluster.isChangingMaster() && !cluster.isWithdrawn()));
    }

    /** It may have been retired, which is no error, or be mistyped. */
    private String unknownOrigin(RegisteredCluster cluster) {
        if (from != null && !cluster.servers().contains(from)) {
            return "; it has no server " + from;
        }
        return fromDataCentre != null
                        && cluster.servers().stream()
                                .flatMap(server -> cluster.dataCentreOf(server).stream())
                                .noneMatch(fromDataCentre::equals)
                ? "; it has no server in " + fromDataCentre
                : "";
    }

    /** Returns the replicas that the data centres allow; empty if none is named. */
    public Decision<List<HostPort>> candidates(RegisteredCluster cluster) {
        if (to != null && toDataCentre != null) {
            return Decision.invalid("name the candidate or its data centre, but not both");
        } else if (to != null || (fromDataCentre == null && toDataCentre == null)) {
            return Decision.of(List.of());
        }
        List<HostPort> replicas = cluster.servers().stream()
                .filter(server -> !server.equals(cluster.master().address()))
                .filter(server -> cluster.dataCentreOf(server)
                        .filter(name ->
                                !name.equals(fromDataCentre) && (toDataCentre == null || name.equals(toDataCentre)))
                        .isPresent())
                .toList();
        return replicas.isEmpty()
                ? Decision.conflict(cluster.alias() + " has no replica that is declared to be "
                        + (toDataCentre == null ? "outside " + fromDataCentre : "in " + toDataCentre))
                : Decision.of(replicas);
    }
}

package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;

/**
 * Where the servers of a cluster are, and where its master should be.
 *
 * @param dataCentres the declared data centre of each server that has one; iteration order is unspecified
 * @param preferred servers to promote before others, the best first
 * @param isSameDcOnly whether an automatic failover promotes only servers in the data centre of the master
 */
public record Placement(Map<HostPort, String> dataCentres, List<HostPort> preferred, boolean isSameDcOnly) {

    public static final Placement NONE = new Placement(Map.of(), List.of(), false);

    public Placement {
        dataCentres = Map.copyOf(dataCentres);
        preferred = preferred.stream().distinct().toList();
    }

    /** Whether both servers are declared to be in the same data centre. */
    public boolean isSameDataCentre(HostPort one, HostPort other) {
        String dataCentre = dataCentres.get(one);
        return dataCentre != null && dataCentre.equals(dataCentres.get(other));
    }

    /** Whether both servers are in the same data centre, or the data centre of either is not declared. */
    public boolean mayShareDataCentre(HostPort one, HostPort other) {
        return !dataCentres.containsKey(one) || !dataCentres.containsKey(other) || isSameDataCentre(one, other);
    }
}

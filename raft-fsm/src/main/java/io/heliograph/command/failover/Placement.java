package io.heliograph.command.failover;

import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Where the servers of a cluster are, and where its master should be.
 *
 * @param dataCentres the declared data centre of each server that has one; iteration order is unspecified
 * @param preferred servers to promote before others, the best first
 * @param isSameDcOnly whether an automatic failover promotes only servers in the data centre of the master
 * @param admitted where further replicas may appear
 * @param binlogClients {@code USER@HOST} of the programs that read a binary log, and are no replicas; {@code %} stands
 *     for any
 */
public record Placement(
        Map<HostPort, String> dataCentres,
        List<HostPort> preferred,
        boolean isSameDcOnly,
        List<AddressRange> admitted,
        List<String> binlogClients) {

    public static final Placement NONE = new Placement(Map.of(), List.of(), false);

    public Placement {
        dataCentres = Map.copyOf(dataCentres);
        preferred = preferred.stream().distinct().toList();
        admitted = List.copyOf(admitted);
        binlogClients = List.copyOf(binlogClients);
    }

    /** For a fixed set of servers. */
    public Placement(Map<HostPort, String> dataCentres, List<HostPort> preferred, boolean isSameDcOnly) {
        this(dataCentres, preferred, isSameDcOnly, List.of(), List.of());
    }

    public Placement withDataCentres(Map<HostPort, String> next) {
        return new Placement(next, preferred, isSameDcOnly, admitted, binlogClients);
    }

    /** The admitted range that contains a server. */
    public Optional<AddressRange> rangeOf(HostPort server) {
        return admitted.stream().filter(range -> range.contains(server)).findFirst();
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

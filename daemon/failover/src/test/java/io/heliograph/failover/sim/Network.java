package io.heliograph.failover.sim;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Which hosts can exchange packets. Each data centre has a node and an application. Partitions overlap, and heal one by
 * one.
 */
public final class Network {

    public static final int DATA_CENTRES = 3;

    private static final int HOSTS = 2 * DATA_CENTRES + SimServers.MAX_SERVERS;

    private final int[][] cuts = new int[HOSTS][HOSTS];
    private final List<Integer> serverDataCentres;

    Network(List<Integer> serverDataCentres) {
        this.serverDataCentres = serverDataCentres;
    }

    public static int host(SimNode node) {
        return node.index();
    }

    public static int host(SimServer server) {
        return 2 * DATA_CENTRES + server.index();
    }

    public static int application(int dataCentre) {
        return DATA_CENTRES + dataCentre;
    }

    public int dataCentreOf(int host) {
        return host < 2 * DATA_CENTRES ? host % DATA_CENTRES : serverDataCentres.get(host - 2 * DATA_CENTRES);
    }

    public boolean isConnected(int one, int other) {
        return delivers(one, other) && delivers(other, one);
    }

    boolean delivers(int from, int to) {
        return cuts[from][to] == 0;
    }

    /**
     * Drops the packets of one direction, so that a statement can arrive without its response. Returns the action that
     * heals this.
     */
    public Runnable cutOneWay(int from, int to) {
        cuts[from][to]++;
        return () -> cuts[from][to]--;
    }

    /** Drops all packets between two hosts, and returns the action that heals this. */
    public Runnable cut(int one, int other) {
        return cut(List.of(one), List.of(other));
    }

    /** Drops all packets between two sets of hosts, and returns the action that heals this. */
    public Runnable cut(List<Integer> some, List<Integer> others) {
        change(some, others, 1);
        return () -> change(some, others, -1);
    }

    /** Separates these hosts from all others. */
    public Runnable isolate(List<Integer> some) {
        return cut(some, hosts().filter(host -> !some.contains(host)).toList());
    }

    /** Separates a data centre, with its node, its servers and its application, from the others. */
    public Runnable isolateDataCentre(int dataCentre) {
        return isolate(hosts().filter(host -> dataCentreOf(host) == dataCentre).toList());
    }

    private Stream<Integer> hosts() {
        return IntStream.range(0, 2 * DATA_CENTRES + serverDataCentres.size()).boxed();
    }

    private void change(List<Integer> some, List<Integer> others, int delta) {
        for (int one : some) {
            for (int other : others) {
                cuts[one][other] += delta;
                cuts[other][one] += delta;
            }
        }
    }
}

package io.heliograph.it.traffic;

import io.heliograph.it.traffic.DataCentre.Row;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Which server was the master at each time. Only promotions decide that, whatever a Consul named. */
final class TrueMasters {

    private final NavigableMap<Long, Integer> serverSinceMicros = new TreeMap<>();

    void promoted(int server, long atMicros) {
        serverSinceMicros.put(atMicros, server);
    }

    /** The rows that a server executed while it was not the master. No delay after a promotion is tolerated. */
    List<Row> writtenElsewhere(List<Row> rows) {
        return rows.stream().filter(row -> !isOnMaster(row)).toList();
    }

    private boolean isOnMaster(Row row) {
        Map.Entry<Long, Integer> master = serverSinceMicros.floorEntry(row.atMicros());
        return master != null && master.getValue() == row.server();
    }
}

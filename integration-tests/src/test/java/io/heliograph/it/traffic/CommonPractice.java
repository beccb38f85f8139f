package io.heliograph.it.traffic;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The usual set-up without Heliograph, for comparison. The promotion script publishes the master to every Consul that
 * it reaches. Once a minute, one observer publishes each server that is writable and has no source, as orchestrator
 * does for masters with the alias of the cluster; the last one wins. HAProxy has the same configuration as with
 * Heliograph.
 */
final class CommonPractice implements Practice {

    private static final String SERVICE =
            """
            {"Node": "masters", "Address": "127.0.0.1",
             "Service": {"Service": "orders-master", "Address": "%s", "Port": %d}}
            """;

    private final List<DataCentre> centres;
    private final Links links;
    /** Where the promotion script ran last, and where the observer is. */
    private volatile DataCentre lastAt;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    CommonPractice(List<DataCentre> centres, Links links) {
        this.centres = centres;
        this.lastAt = centres.get(0);
        this.links = links;
    }

    @Override
    public void start(DataCentre master) {
        promoted(master, master);
        centres.forEach(DataCentre::startProxy);
        timer.scheduleWithFixedDelay(this::observe, 1, 1, TimeUnit.MINUTES);
    }

    @Override
    public void promoted(DataCentre at, DataCentre master) {
        lastAt = at;
        String service = SERVICE.formatted(DataCentre.host(master.number()), DataCentre.DATABASE_PORT);
        for (DataCentre centre : centres) {
            boolean isCut =
                    centre != at && (links.isCut(Links.Part.NODES, at) || links.isCut(Links.Part.NODES, centre));
            if (!isCut) {
                try {
                    centre.consul().put(EntryRecorder.KEY, master.database().address());
                    centre.consul().call("PUT", "/v1/catalog/register", service);
                } catch (RuntimeException e) {
                    // this Consul is down, and the script does not retry
                }
            }
        }
    }

    private void observe() {
        DataCentre observer = lastAt;
        for (DataCentre centre : centres) {
            boolean isCut = centre != observer
                    && (links.isCut(Links.Part.DATABASES, observer) || links.isCut(Links.Part.DATABASES, centre));
            if (!isCut && isWritable(centre)) {
                promoted(observer, centre);
            }
        }
    }

    private static boolean isWritable(DataCentre centre) {
        try {
            return centre.query("select @@read_only as answer", "answer").equals("0")
                    && centre.query("show slave status", "Master_Host").isEmpty();
        } catch (SQLException e) {
            return false;
        }
    }

    @Override
    public boolean isSettled(DataCentre master) {
        return true;
    }

    @Override
    public void kill(DataCentre centre) {}

    @Override
    public void restart(DataCentre centre) {}

    @Override
    public void close() {
        timer.shutdownNow();
    }
}

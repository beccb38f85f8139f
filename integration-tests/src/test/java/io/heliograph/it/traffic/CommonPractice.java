package io.heliograph.it.traffic;

import io.heliograph.it.servers.HaProxy;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The usual set-up without Heliograph, for comparison. The promotion script publishes the master to every Consul that
 * it reaches. Once a minute, one observer publishes each server that is writable and has no source, as orchestrator
 * does for masters with the alias of the cluster; the last one wins. HAProxy is reloaded after each change.
 */
final class CommonPractice implements Practice {

    private static final String CONFIGURATION =
            """
            defaults
              mode tcp
              retries 0
              timeout connect 1s
              timeout client 8h
              timeout server 8h
            listen orders
              bind %s
              server master %s check inter 1s fall 3 on-marked-down shutdown-sessions
            """;

    private final List<DataCentre> centres;
    private final Links links;
    private final List<EntryRecorder> entries;
    private final String[] configured;
    /** Where the promotion script ran last, and where the observer is. */
    private volatile DataCentre lastAt;

    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(2);

    CommonPractice(List<DataCentre> centres, Links links, List<EntryRecorder> entries) {
        this.centres = centres;
        this.lastAt = centres.get(0);
        this.links = links;
        this.entries = entries;
        this.configured = new String[centres.size()];
    }

    @Override
    public void start(DataCentre master) {
        promoted(master, master);
        timer.scheduleWithFixedDelay(this::reload, 0, 100, TimeUnit.MILLISECONDS);
        timer.scheduleWithFixedDelay(this::observe, 1, 1, TimeUnit.MINUTES);
    }

    @Override
    public void promoted(DataCentre at, DataCentre master) {
        lastAt = at;
        for (DataCentre centre : centres) {
            boolean isCut =
                    centre != at && (links.isCut(Links.Part.NODES, at) || links.isCut(Links.Part.NODES, centre));
            if (!isCut) {
                try {
                    centre.consul().put(EntryRecorder.KEY, master.database().address());
                } catch (RuntimeException e) {
                    // this Consul is down, and the script does not retry
                }
            }
        }
    }

    private void reload() {
        try {
            reloadAll();
        } catch (RuntimeException e) {
            System.out.println("cannot reload HAProxy; trying again: " + e);
        }
    }

    private void reloadAll() {
        for (int i = 0; i < centres.size(); i++) {
            List<EntryRecorder.Change> changes = entries.get(i).changes();
            String master =
                    changes.isEmpty() ? "" : changes.get(changes.size() - 1).master();
            if (master.isEmpty() || master.equals(configured[i])) {
                continue;
            }
            DataCentre centre = centres.get(i);
            String configuration = CONFIGURATION.formatted(centre.proxyAddress(), master);
            HaProxy proxy = centre.proxy();
            if (proxy == null) {
                centre.startProxy(configuration);
            } else {
                proxy.reload(configuration);
            }
            configured[i] = master;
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

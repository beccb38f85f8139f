package io.heliograph.it.traffic;

import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.MariaDbServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The usual set-up without Heliograph, for comparison. The promotion script sends the master to all Consuls in
 * parallel, with a timeout and no retry. Once a minute, one observer publishes each server that is writable and has no
 * source, as orchestrator does for masters with the alias of the cluster; the last one wins. HAProxy has the same
 * configuration as with Heliograph.
 */
final class CommonPractice implements Practice {

    private static final String SERVICE = """
            {"Node": "masters", "Address": "127.0.0.1",
             "Service": {"Service": "orders-master", "Address": "%s", "Port": %d}}
            """;

    private static final String TIMEOUT_SECONDS = "2";

    private final List<DataCentre> centres;
    /** Where the promotion script ran last, and where the observer is. */
    private volatile DataCentre lastAt;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    CommonPractice(List<DataCentre> centres) {
        this.centres = centres;
        this.lastAt = centres.get(0);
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
        List<String> curl = new ArrayList<>(at.inside());
        curl.addAll(List.of("curl", "--disable", "--parallel", "--parallel-immediate"));
        for (DataCentre centre : centres) {
            String api = centre.consul().url() + "/v1/";
            curl.addAll(put(api + "kv/" + EntryRecorder.KEY, master.database().address()));
            curl.addAll(put(api + "catalog/register", service));
        }
        Distribution.run(curl.subList(0, curl.size() - 1), Map.of());
    }

    /** The options of one of curl's requests, and the separator from the next. */
    private static List<String> put(String url, String body) {
        return List.of(
                "--noproxy", "*", "--max-time", TIMEOUT_SECONDS, "--request", "PUT", "--data", body, url, "--next");
    }

    private void observe() {
        DataCentre observer = lastAt;
        for (DataCentre centre : centres) {
            if (isMaster(observer, centre.database())) {
                promoted(observer, centre);
            }
        }
    }

    /** Whether the observer finds a server writable and without a source. */
    private static boolean isMaster(DataCentre observer, Database server) {
        List<String> client = new ArrayList<>(observer.inside());
        client.addAll(List.of(
                "timeout",
                TIMEOUT_SECONDS,
                MariaDbServer.client().toString(),
                "--no-defaults",
                "--host=" + server.host,
                "--user=" + server.user,
                "--password=" + server.password,
                "--skip-column-names",
                "--execute=show slave status; select @@read_only"));
        return Distribution.run(client, Map.of()).stdout().strip().equals("0");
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

package io.heliograph.it.traffic;

import io.heliograph.it.daemon.CliResult;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A failover tool reports three promotions through {@code heliograph-publish}, and the application behind HAProxy in
 * each data centre must follow them. Two of the promoted replicas were attached after {@code cluster add}, and never
 * registered. The nodes cannot detect those promotions, so only the hook can publish them.
 */
final class Promotions implements AutoCloseable {

    /** The number of servers in each data centre. The second servers are not registered. */
    static final String LAYOUT = "2+2+1";

    private static final Duration SOON = Duration.ofSeconds(30);

    private final List<DataCentre> centres;
    private final HeliographPractice heliograph;
    private final List<Application> applications = new ArrayList<>();
    private final List<Database> replicas = new ArrayList<>();
    private Database master;

    Promotions(List<DataCentre> centres, HeliographPractice heliograph) {
        this.centres = centres;
        this.heliograph = heliograph;
        master = centres.get(0).database();
    }

    /** Prints a line for each promotion. Returns whether the hook succeeded and all applications followed each time. */
    boolean run() throws SQLException {
        DataCentre first = centres.get(0);
        DataCentre second = centres.get(1);
        DataCentre third = centres.get(2);
        attach(second.database());
        attach(third.database());
        heliograph.addCluster(master, replicas);
        attach(first.databases().get(1));
        attach(second.databases().get(1));
        for (DataCentre centre : centres) {
            centre.startProxy();
            applications.add(Application.behindProxy(centre, master.writePause()));
        }
        boolean hasPassed = awaitApplications()
                && switchOver("registered replica, old master read-only", third, third.database())
                && switchOver(
                        "unregistered replica, old master read-only",
                        first,
                        first.databases().get(1))
                && failOver(
                        "unregistered replica, old master killed",
                        second,
                        second.databases().get(1));
        if (!hasPassed) {
            System.out.println(heliograph.statusAndTimelines() + heliograph.describe());
        }
        System.out.println("followed=" + (hasPassed ? "yes" : "no"));
        return hasPassed;
    }

    private void attach(Database replica) throws SQLException {
        replica.repoint(master);
        replicas.add(replica);
    }

    private boolean switchOver(String title, DataCentre at, Database candidate) throws SQLException {
        Database old = master;
        String position = demote();
        boolean hasFollowed = promote(title, at, candidate);
        old.run("set global gtid_slave_pos = '" + position + "'");
        attach(old);
        return hasFollowed;
    }

    /** The replicas catch up first, because this tool cannot recover a transaction that the candidate lacks. */
    private boolean failOver(String title, DataCentre at, Database candidate) throws SQLException {
        demote();
        master.process().stop();
        return promote(title, at, candidate);
    }

    /** Returns the master's last GTID position, once all replicas have applied it. */
    private String demote() throws SQLException {
        master.run("set global read_only = 1");
        String position = master.executed();
        replicas.forEach(replica -> replica.awaitApplied(position));
        return position;
    }

    private boolean promote(String title, DataCentre at, Database candidate) throws SQLException {
        replicas.remove(candidate);
        master = candidate;
        master.detach();
        for (Database replica : replicas) {
            replica.repoint(master);
        }
        long started = Application.now();
        CliResult hook = heliograph.runHook(at, master);
        System.out.print(hook.stderr());
        boolean hasFollowed = awaitApplications();
        System.out.printf(
                Locale.ROOT,
                "%s: the hook exited with %d; %s after %.2f s%n",
                title,
                hook.exitCode(),
                hasFollowed ? "every application had written to " + master.address() : "not every application followed",
                (Application.now() - started) / 1e6);
        return hook.exitCode() == 0 && hasFollowed;
    }

    /** Waits until the master has executed a row of each application. No server is the master twice. */
    private boolean awaitApplications() throws SQLException {
        String writers = "select count(distinct centre) as n from traffic where server = " + master.serverId();
        try {
            Awaitility.await()
                    .atMost(SOON)
                    .pollInterval(Duration.ofMillis(50))
                    .until(() -> Integer.parseInt(master.query(writers, "n")) == applications.size());
            return true;
        } catch (ConditionTimeoutException e) {
            return false;
        }
    }

    @Override
    public void close() {
        applications.forEach(Application::close);
    }
}

package io.heliograph.it.traffic;

import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.ProcessHost;
import io.heliograph.it.servers.TestDirectory;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Loads one server at a time with sysbench, from beside that server. */
final class Sysbench implements AutoCloseable {

    /** @param rate transactions per second */
    record Load(String script, int rate, int threads) {
        static final Load USUAL = new Load("oltp_write_only", 50, 32);

        /** All servers share the cores, so that many clients would starve the single applier of each replica. */
        static final Load BUSY = new Load("oltp_update_non_index", 1500, 2);
    }

    static final List<String> TABLES = List.of("sbtest1", "sbtest2", "sbtest3", "sbtest4");

    /** The load leaves this table alone, so that a large transaction on it causes no lock waits. */
    static final String IDLE_TABLE = TABLES.get(TABLES.size() - 1);

    private static final Pattern REPORT = Pattern.compile(" tps: ([0-9.]+) ");

    private final int rowsPerTable;
    private @Nullable ProcessHost process;

    /** Creates and fills the tables. */
    Sysbench(Database master, int rows) throws SQLException {
        rowsPerTable = rows / TABLES.size();
        master.run("grant update, delete on heliograph.* to " + DataCentre.APPLICATION + "@'%'");
        Commands.run(command(
                master, master.user, master.password, "--tables=" + TABLES.size(), Load.USUAL.script(), "prepare"));
    }

    /** Replaces the running load. The new one ends by itself when its server becomes read-only, or dies. */
    void start(DataCentre server, Load load) {
        close();
        process = new ProcessHost(
                TestDirectory.create("sysbench"),
                command(
                        server.database(),
                        DataCentre.APPLICATION,
                        DataCentre.PASSWORD,
                        "--tables=" + (TABLES.size() - 1),
                        "--threads=" + load.threads(),
                        "--time=0",
                        "--rate=" + load.rate(),
                        "--report-interval=1",
                        load.script(),
                        "run"));
        process.start();
    }

    private List<String> command(Database server, String user, String password, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                "sysbench",
                "--mysql-host=" + server.host,
                "--mysql-user=" + user,
                "--mysql-password=" + password,
                "--mysql-db=heliograph",
                "--table-size=" + rowsPerTable,
                "--rand-type=uniform"));
        command.addAll(List.of(arguments));
        return command;
    }

    /**
     * The commits in each second since {@link #start}.
     *
     * @throws IllegalStateException if the load has ended
     */
    DoubleSummaryStatistics rates() {
        ProcessHost running = Objects.requireNonNull(process);
        if (!running.isAlive()) {
            throw new IllegalStateException("sysbench has ended:\n" + running.lastLines());
        }
        return REPORT.matcher(running.output())
                .results()
                .mapToDouble(report -> Double.parseDouble(report.group(1)))
                .summaryStatistics();
    }

    @Override
    public void close() {
        if (process != null) {
            process.close();
            process = null;
        }
    }
}

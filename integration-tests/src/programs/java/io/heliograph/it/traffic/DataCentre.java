package io.heliograph.it.traffic;

import io.heliograph.it.faults.Impairment;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.HaProxy;
import io.heliograph.it.servers.HaProxyGuide;
import io.heliograph.it.servers.TestDirectory;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The servers of one data centre, in a network namespace of their own. */
final class DataCentre implements AutoCloseable {

    static final int DATABASE_PORT = 3306;
    private static final int PROXY_PORT = 3307;

    /** Account of the applications; it cannot write to a read-only server. */
    static final String APPLICATION = "application";

    static final String PASSWORD = "only-for-tests";

    private final int number;
    private final List<String> inside;
    private final List<Database> databases = new ArrayList<>();
    private final TestDirectory directory = TestDirectory.create("disk");
    private final Impairment disk = new Impairment(directory.path());
    private final ConsulServer consul;
    private @Nullable HaProxy proxy;

    /**
     * @param namespaces prefix of the names of the namespaces
     * @param number from 1
     * @param servers how many database servers it has, at most two
     */
    DataCentre(String namespaces, int number, int servers, Database.Settings settings) throws SQLException {
        this.number = number;
        inside = List.of("ip", "netns", "exec", namespaces + "-" + id(number));
        consul = ConsulServer.startAt(inside, host(number), id(number))
                .orElseThrow(() -> new IllegalStateException("needs consul"));
        List<String> withDisk = new ArrayList<>(inside);
        withDisk.add("env");
        Impairment.environment(directory.path()).forEach((name, value) -> withDisk.add(name + "=" + value));
        for (String host : hosts(number).subList(0, servers)) {
            Database database = Database.start(settings, withDisk, host, number + 10 * databases.size());
            databases.add(database);
            createSchema(database);
        }
    }

    private static void createSchema(Database database) throws SQLException {
        database.run(
                "set sql_log_bin = 0",
                "create user " + APPLICATION + "@'%' identified by '" + PASSWORD + "'",
                "grant select, insert on heliograph.* to " + APPLICATION + "@'%'",
                "create user " + PooledClient.READER + "@'%' identified by '" + PASSWORD + "'",
                "grant select on heliograph.* to " + PooledClient.READER + "@'%'",
                "create table heliograph.traffic (centre int, number int, server int, sent bigint, at bigint, primary key (centre, number))",
                "create table heliograph.documents (batch int, number int, body text, primary key (batch, number))");
    }

    static String id(int number) {
        return "dc" + number;
    }

    static String host(int number) {
        return "10.77." + number + ".2";
    }

    /** The addresses of the namespace. Only a second database server listens on the second. */
    static List<String> hosts(int number) {
        return List.of(host(number), "10.77." + number + ".3");
    }

    static List<Database> databasesOf(List<DataCentre> centres) {
        return centres.stream().flatMap(centre -> centre.databases.stream()).toList();
    }

    int number() {
        return number;
    }

    /** Command prefix that runs a command in the namespace. */
    List<String> inside() {
        return inside;
    }

    /** The first database server. Most runs have exactly one in each data centre. */
    Database database() {
        return databases.get(0);
    }

    List<Database> databases() {
        return List.copyOf(databases);
    }

    /** Of its database servers. */
    Impairment disk() {
        return disk;
    }

    ConsulServer consul() {
        return consul;
    }

    /** Starts HAProxy as in the guide. It follows this data centre's Consul, and listens at {@link #proxyAddress}. */
    void startProxy() {
        String configuration = HaProxyGuide.withConsul()
                .replace("127.0.0.1:3306", proxyAddress())
                .replace("127.0.0.1:8600", host(number) + ":" + consul.dnsPort());
        proxy = HaProxy.start(inside, configuration, java.util.Map.of());
    }

    /** Null before {@link #startProxy}. */
    @Nullable
    HaProxy proxy() {
        return proxy;
    }

    String proxyAddress() {
        return host(number) + ":" + PROXY_PORT;
    }

    // ---- administration of the database

    void run(String... statements) throws SQLException {
        database().run(statements);
    }

    /** A column of the first row; empty without one. */
    String query(String sql, String column) throws SQLException {
        return database().query(sql, column);
    }

    /**
     * A row that an application wrote.
     *
     * @param centre the {@link Application#id} of the application
     * @param sentMicros when the application sent it
     * @param atMicros when the server executed it
     */
    record Row(int centre, int number, int server, long sentMicros, long atMicros) {}

    List<Row> rows() throws SQLException {
        return database().rows();
    }

    @Override
    public String toString() {
        return id(number);
    }

    @Override
    public void close() {
        HaProxy running = proxy;
        if (running != null) {
            running.close();
        }
        databases.forEach(database -> database.process().close());
        consul.close();
        directory.close();
    }
}

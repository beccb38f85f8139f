package io.heliograph.it.e2e.orchestrator;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbReplicas;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Imitates an orchestrator whose recoveries are off, and that monitors three servers as the cluster {@code orders}.
 * Like the real one, it has a privileged user, keeps a pool of connections to each server, polls through them, and
 * reconnects when one is killed.
 */
final class FakeOrchestrator implements AutoCloseable {

    private static final String USER = "orchestrator";
    private static final int POOL_SIZE = 3;

    /** Those of orchestrator's installation guide, and what MariaDB 10.5 and 10.11 have split from {@code SUPER}. */
    private static final String PRIVILEGES = "super, process, replication slave, replication client, reload,"
            + " slave monitor, replication master admin, replication slave admin, read_only admin";

    private record Slot(int server, int number) {}

    private final MariaDbReplicas databases;
    private final HttpServer api = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor();
    private final Map<Slot, Connection> connections = new ConcurrentHashMap<>();

    /** Server 2 has the rule {@code prefer}, and server 3 a downtime. */
    FakeOrchestrator(MariaDbReplicas databases) throws IOException, SQLException {
        this.databases = databases;
        databases.run(
                1,
                "create user " + USER + " identified by '" + MariaDbReplicas.PASSWORD + "'",
                "grant " + PRIVILEGES + " on *.* to " + USER);
        respond("/api/clusters-info", List.of(Map.of("ClusterName", master(), "ClusterAlias", "orders")));
        respond(
                "/api/cluster/alias/orders",
                IntStream.rangeClosed(1, 3).mapToObj(this::instance).toList());
        respond("/api/check-global-recoveries", Map.of("Code", "OK", "Details", "enabled"));
        api.start();
        poller.scheduleWithFixedDelay(this::poll, 0, 500, TimeUnit.MILLISECONDS);
    }

    String url() {
        return "http://127.0.0.1:" + api.getAddress().getPort();
    }

    String master() {
        return databases.server(1).address();
    }

    boolean isConnectedTo(int server) {
        return connections.keySet().stream()
                        .filter(slot -> slot.server() == server)
                        .count()
                == POOL_SIZE;
    }

    private Map<String, Object> instance(int number) {
        HostPort address = HostPort.parse(databases.server(number).address());
        return Map.of(
                "Key",
                Map.of("Hostname", address.host(), "Port", address.port()),
                "DataCenter",
                "dc" + number,
                "PromotionRule",
                number == 2 ? "prefer" : "neutral",
                "IsDowntimed",
                number == 3,
                "DowntimeEndTimestamp",
                number == 3 ? "2030-01-01 00:00:00" : "");
    }

    private void respond(String path, Object value) throws IOException {
        byte[] body = new ObjectMapper().writeValueAsBytes(value);
        api.createContext(path, exchange -> {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
    }

    private void poll() {
        for (int i = 0; i < 3 * POOL_SIZE; i++) {
            Slot slot = new Slot(1 + i / POOL_SIZE, i % POOL_SIZE);
            try {
                if (!connections.containsKey(slot)) {
                    String url = databases.server(slot.server()).jdbcUrl().replaceFirst("/\\w+(\\?|$)", "/$1");
                    connections.put(slot, Jdbc.connect(url, USER, MariaDbReplicas.PASSWORD));
                }
                try (Statement statement = connections.get(slot).createStatement()) {
                    statement.execute("show slave status");
                }
            } catch (SQLException e) {
                connections.remove(slot); // the server is down, or has killed the connection
            }
        }
    }

    @Override
    public void close() throws InterruptedException, SQLException {
        api.stop(0);
        poller.shutdownNow();
        poller.awaitTermination(10, TimeUnit.SECONDS);
        for (Connection connection : connections.values()) {
            connection.close();
        }
    }
}

package io.heliograph.it.e2e.hooks;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;

/** The REST API of a Patroni primary, whose tags imitate the fields that the hook reads. */
final class FakePatroni implements AutoCloseable {
    private static final String TAGS = """
            "tags": {"role": "reports", "timeline": 99, "note": "}, \\"role\\": \\"x", "port": 1, \
            "nested": [{"database_system_identifier": "1"}]}""";

    private final String host;
    private final HttpServer server;

    /**
     * @param port 0 selects a free one
     * @param identifier PostgreSQL's system identifier
     * @param members hosts of the cluster's members, whose PostgreSQL has the port 5432
     */
    FakePatroni(String host, int port, long identifier, int timeline, String... members) throws IOException {
        this.host = host;
        this.server = HttpServer.create(new InetSocketAddress(host, port), 0);
        String status = "{%s, \"role\": \"primary\", \"timeline\": %d, %s, \"database_system_identifier\": \"%d\"}"
                .formatted(TAGS, timeline, TAGS, identifier);
        respond("/primary", status);
        respond("/patroni", status);
        String[] listed = new String[members.length];
        for (int i = 0; i < members.length; i++) {
            listed[i] = "{\"name\": \"db%d\", \"host\": \"%s\", \"port\": 5432, %s}".formatted(i, members[i], TAGS);
        }
        respond("/cluster", "{\"members\": [" + String.join(", ", listed) + "]}");
        server.start();
    }

    String address() {
        return host + ":5432";
    }

    int port() {
        return server.getAddress().getPort();
    }

    String url() {
        return "http://" + host + ":" + port();
    }

    private void respond(String path, String json) {
        byte[] body = json.getBytes(StandardCharsets.UTF_8);
        server.createContext(path, exchange -> {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
    }

    @Override
    public void close() {
        server.stop(0);
    }
}

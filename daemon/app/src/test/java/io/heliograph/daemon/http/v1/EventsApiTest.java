package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code GET /v1/events}, read from a socket. */
class EventsApiTest {

    private static final Duration SOON = Patience.seconds(10);
    private static final ObjectMapper JSON = new ObjectMapper();

    private TestNode node;
    private final List<Reader> readers = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        node = TestNode.alone();
        node.delivery.open();
    }

    @AfterEach
    void stop() throws Exception {
        for (Reader reader : readers) {
            reader.socket.close();
        }
        node.close();
    }

    /** A client that reads on its own thread until the stream ends. */
    private final class Reader {
        private final Socket socket = new Socket("127.0.0.1", node.port());
        private final StringBuffer text = new StringBuffer();
        private volatile boolean ended;

        Reader() throws IOException {
            readers.add(this);
            socket.getOutputStream()
                    .write("GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        }

        Reader reading() {
            Thread thread = new Thread(() -> {
                try (InputStream in = socket.getInputStream()) {
                    byte[] bytes = new byte[4096];
                    for (int n = in.read(bytes); n >= 0; n = in.read(bytes)) {
                        text.append(new String(bytes, 0, n, StandardCharsets.UTF_8));
                    }
                } catch (IOException e) {
                    text.append("\n(broken)");
                }
                ended = true;
            });
            thread.setDaemon(true);
            thread.start();
            return this;
        }

        /** Data of the events of this type that were received so far. */
        List<JsonNode> events(String type) {
            List<JsonNode> events = new CopyOnWriteArrayList<>();
            String[] lines = text.toString().split("\r?\n");
            for (int i = 0; i + 1 < lines.length; i++) {
                if (lines[i].equals("event: " + type) && lines[i + 1].endsWith("}")) {
                    try {
                        events.add(JSON.readTree(lines[i + 1].substring("data: ".length())));
                    } catch (IOException e) {
                        // incomplete
                    }
                }
            }
            return events;
        }

        JsonNode first(String type) {
            await(type).atMost(SOON).until(() -> !events(type).isEmpty());
            return events(type).get(0);
        }
    }

    @Test
    void when_a_stream_starts_then_the_first_event_is_the_state_of_the_node() throws Exception {
        Reader reader = new Reader().reading();
        ObjectNode shown = (ObjectNode) node.client.get("/v1/node").json();
        shown.set("asOf", reader.first("hello").path("asOf"));
        assertThat(reader.first("hello")).isEqualTo(shown);
        assertThat(reader.text.toString()).startsWith("HTTP/1.1 200").contains("text/event-stream; charset=UTF-8");
    }

    @Test
    void when_the_state_changes_then_every_client_gets_the_events() throws Exception {
        node.state.setMaster("orders", "db1:3306");
        Reader one = new Reader().reading();
        Reader two = new Reader().reading();
        one.first("hello");
        two.first("hello");
        node.state.setMaster("orders", "db2:3306");
        node.log.becomeFollower("dc9");
        for (Reader reader : List.of(one, two)) {
            JsonNode master = reader.first("master");
            assertThat(master.path("cluster").asText()).isEqualTo("orders");
            assertThat(master.path("from").asText()).isEqualTo("db1:3306");
            assertThat(master.path("to").asText()).isEqualTo("db2:3306");
            assertThat(master.path("revision").asLong()).isPositive();
            JsonNode leader = reader.first("leader");
            assertThat(leader.path("leader").asText()).isEqualTo("dc9");
            assertThat(leader.path("term").asLong()).isEqualTo(3);
        }
        node.store.respondWith((store, set) -> new Unavailable("gone"));
        node.state.put("k", "1");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(one.events("store")).anySatisfy(store -> {
                    assertThat(store.path("state").asText()).isEqualTo("down");
                    assertThat(store.path("lastError").asText()).isEqualTo("gone");
                }));
    }

    @Test
    void when_there_are_too_many_streams_then_another_one_is_503_until_some_end() throws Exception {
        for (int i = 0; i < EventsApi.MAX_STREAMS; i++) {
            new Reader().reading();
        }
        // wait until all are open: an earlier request could still get a stream
        await().atMost(Patience.seconds(30))
                .until(() -> readers.stream().allMatch(reader -> reader.text.indexOf("event: hello") > 0));
        assertThat(node.client.get("/v1/events").status()).isEqualTo(503);
        assertThat(node.client.get("/v1/node").status()).isEqualTo(200);
        for (Reader reader : readers) {
            reader.socket.close();
        }
        await().atMost(SOON).until(() -> {
            node.state.put("tick", Long.toString(System.nanoTime()));
            Reader reader = new Reader().reading();
            await().atMost(SOON).until(() -> reader.text.indexOf("\r\n\r\n") > 0);
            boolean started = reader.text.indexOf("HTTP/1.1 200") == 0;
            reader.socket.close();
            return started;
        });
    }

    @Test
    void when_the_node_stops_then_streams_end_and_do_not_delay_it() throws Exception {
        Reader reader = new Reader().reading();
        reader.first("hello");
        long before = System.nanoTime();
        node.drain();
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(Duration.ofSeconds(5));
        await().atMost(SOON).until(() -> reader.ended);
    }
}

package io.heliograph.kv.consul;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.heliograph.kv.Owner;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Blocking queries, with the responses of a Consul whose snapshot is restored. */
@Tag("stores")
class ConsulWatchTest {

    /**
     * @param millis that Consul waits; without a change, a second at least
     */
    private record Response(long millis, long index) {}

    private final BlockingQueue<Response> responses = new LinkedBlockingQueue<>();
    private final List<String> changed = new CopyOnWriteArrayList<>();
    private HttpServer consul;
    private ConsulHttp http;

    @BeforeEach
    void start() throws IOException {
        consul = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 50);
        consul.setExecutor(Executors.newCachedThreadPool());
        consul.createContext("/v1/kv/", exchange -> {
            try {
                Response next = responses.take();
                TimeUnit.MILLISECONDS.sleep(next.millis());
                exchange.getResponseHeaders().add("X-Consul-Index", Long.toString(next.index()));
                exchange.sendResponseHeaders(200, 2);
                exchange.getResponseBody().write("[]".getBytes(StandardCharsets.US_ASCII));
                exchange.close();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        consul.start();
        http = new ConsulHttp(
                new ConsulSettings(
                        "consul",
                        new Owner("test"),
                        "http://127.0.0.1:" + consul.getAddress().getPort(),
                        null,
                        Duration.ofSeconds(5)),
                1 << 20);
    }

    @AfterEach
    void stop() {
        http.close();
        consul.stop(0);
    }

    /** The caller compares the keys next. A change between that and the first response would never be reported. */
    @Test
    void when_a_path_is_watched_then_the_call_waits_for_the_first_response() {
        responses.add(new Response(300, 400));
        long before = System.nanoTime();

        new ConsulWatch(http).open(List.of("mysql"), changed::add);

        assertThat(Duration.ofNanos(System.nanoTime() - before)).isGreaterThanOrEqualTo(Duration.ofMillis(300));
    }

    @Test
    void when_a_snapshot_with_an_older_write_of_this_node_is_restored_then_that_is_a_change() {
        ConsulWatch watch = new ConsulWatch(http);
        watch.wrote(400);
        watch.wrote(500);
        responses.addAll(List.of(new Response(0, 400), new Response(1_100, 500), new Response(1_100, 500)));
        watch.open(List.of("mysql"), changed::add);
        await().atMost(Patience.seconds(20)).until(responses::isEmpty);
        await().during(Duration.ofSeconds(2)).atMost(Patience.seconds(5)).until(changed::isEmpty);

        responses.add(new Response(0, 500)); // restored: Consul ends the query at once
        await().atMost(Patience.seconds(20)).until(() -> !changed.isEmpty());
        assertThat(changed).containsExactly("mysql");
    }
}

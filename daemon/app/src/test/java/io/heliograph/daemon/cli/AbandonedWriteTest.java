package io.heliograph.daemon.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.command.Command;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A proxy drops the connection of a command's write, and passes the write to the node after a later command. */
class AbandonedWriteTest {

    private final List<Supplier<Reply>> heldWrites = new CopyOnWriteArrayList<>();
    private TestNode node;
    private HttpServer proxy;

    @BeforeEach
    void start() throws IOException {
        node = TestNode.alone();
        node.masters.raiseLevel(Command.Stamped.LEVEL);
        node.masters.add("orders", HostPort.parse("db1:3306"), false, null);
        proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", this::forwardOrHold);
        proxy.start();
    }

    @AfterEach
    void stop() {
        proxy.stop(0);
        node.close();
    }

    private void forwardOrHold(HttpExchange exchange) throws IOException {
        String method = exchange.getRequestMethod();
        String path = exchange.getRequestURI().toString();
        String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        String cookie = exchange.getRequestHeaders().getFirst("Cookie");
        if (method.equals("GET")) {
            Reply reply = node.client.get(path);
            reply.headers()
                    .allValues("Set-Cookie")
                    .forEach(value -> exchange.getResponseHeaders().add("Set-Cookie", value));
            byte[] response = reply.body().getBytes(UTF_8);
            exchange.sendResponseHeaders(reply.status(), response.length);
            exchange.getResponseBody().write(response);
        } else {
            heldWrites.add(
                    () -> node.client.call(method, path, body, cookie == null ? Map.of() : Map.of("Cookie", cookie)));
        }
        exchange.close();
    }

    private static Run run(int port, String command) {
        return Run.atUrl("http://127.0.0.1:" + port, command.split(" "));
    }

    @ParameterizedTest
    @CsvSource({
        "publish orders db2:3306, publish orders db3:3306",
        "publish orders db2:3306 --force, publish orders db1:3306",
        "kv put k old, kv put k new"
    })
    void when_the_abandoned_write_arrives_last_then_the_node_refuses_it(String abandoned, String later) {
        Run unknown = run(proxy.getAddress().getPort(), abandoned);
        assertThat(unknown.exitCode()).as(unknown.err()).isEqualTo(4);
        Run done = run(node.port(), later);
        assertThat(done.exitCode()).as(done.err()).isZero();

        assertThat(heldWrites).hasSize(1);
        Reply late = heldWrites.get(0).get();
        assertThat(late.status()).as(late.body()).isEqualTo(409);
        assertThat(late.detail()).contains("would undo a later change");
    }
}

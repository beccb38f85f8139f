package io.heliograph.daemon.http.v1;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;

/** An event stream whose writes complete when the test says so. */
class EventStreamTest {

    private final List<String> written = new ArrayList<>();
    private final Deque<Callback> pending = new ArrayDeque<>();
    private final List<String> ends = new ArrayList<>();
    private boolean completesAtOnce;
    private final EventStream stream = new EventStream(
            response(),
            Callback.from(() -> ends.add("succeeded"), failure -> ends.add(String.valueOf(failure.getMessage()))),
            () -> true,
            each -> ends.add("onEnd"));

    /** Records each write, and completes it at once or on demand. */
    private Response response() {
        return (Response) Proxy.newProxyInstance(
                EventStreamTest.class.getClassLoader(), new Class<?>[] {Response.class}, (proxy, method, arguments) -> {
                    assertThat(method.getName()).isEqualTo("write");
                    assertThat(arguments[0]).isEqualTo(false);
                    written.add(StandardCharsets.UTF_8
                            .decode(((ByteBuffer) arguments[1]).duplicate())
                            .toString());
                    if (completesAtOnce) {
                        ((Callback) arguments[2]).succeeded();
                    } else {
                        pending.add((Callback) arguments[2]);
                    }
                    return null;
                });
    }

    @Test
    void when_the_client_reads_slowly_then_there_is_one_write_at_a_time_and_events_stay_complete_and_in_order() {
        stream.send("a");
        stream.send("b");
        stream.send("c");
        assertThat(written).containsExactly("a");
        pending.remove().succeeded();
        assertThat(written).containsExactly("a", "bc");
        pending.remove().succeeded();
        stream.send("d");
        assertThat(written).containsExactly("a", "bc", "d");
        assertThat(ends).isEmpty();
    }

    @Test
    void when_the_client_falls_too_far_behind_then_it_is_disconnected_and_the_queue_is_empty() {
        String large = "x".repeat(100_000);
        for (int i = 0; i < 20; i++) {
            stream.send(large);
        }
        assertThat(written).hasSize(1);
        assertThat(ends).containsExactly("the client reads too slowly", "onEnd");
        pending.remove().succeeded();
        assertThat(written).hasSize(1);
    }

    @Test
    void when_the_client_catches_up_with_many_events_then_the_stack_does_not_grow() {
        stream.send("first");
        for (int i = 0; i < 20_000; i++) {
            stream.send("e" + i % 10);
        }
        completesAtOnce = true;
        pending.remove().succeeded();
        assertThat(String.join("", written)).hasSize("first".length() + 40_000);
        assertThat(ends).isEmpty();
    }

    @Test
    void when_the_connection_breaks_then_the_stream_ends_once() {
        stream.send("a");
        pending.remove().failed(new IllegalStateException("broken pipe"));
        stream.send("b");
        stream.end();
        assertThat(ends).containsExactly("broken pipe", "onEnd");
        assertThat(written).containsExactly("a");
    }

    @Test
    void when_the_stream_is_ended_then_the_response_completes_normally() {
        stream.send("a");
        stream.end();
        pending.remove().succeeded();
        assertThat(ends).containsExactly("succeeded", "onEnd");
    }
}

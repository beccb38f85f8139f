package io.heliograph.it.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class KeyWatcherTest {
    private static final Duration TIMEOUT = Patience.seconds(10);
    private static final String HEAD = "mysql/master/main";

    private final BlockingQueue<Map<String, Stored>> views = new LinkedBlockingQueue<>();

    @Test
    void when_a_read_fails_then_the_next_one_is_checked() {
        AtomicBoolean failed = new AtomicBoolean();
        try (KeyWatcher watcher = KeyWatcher.watch("test", HEAD, () -> {
            if (failed.compareAndSet(false, true)) {
                throw new IllegalStateException("down");
            }
            return views.take();
        })) {
            views.add(master("db1", 5));
            watcher.awaitMaster("db1:3306", TIMEOUT);
            assertThatCode(watcher::assertConsistent).doesNotThrowAnyException();
            assertThat(watcher).asString().contains("1 failed").contains("down");

            views.add(master("db2", 4));
            watcher.awaitMaster("db2:3306", TIMEOUT);
            assertThatThrownBy(watcher::assertConsistent).hasMessageContaining("OLDER");
        }
    }

    @Test
    void when_it_is_closed_then_the_reader_is_closed() {
        AtomicBoolean closed = new AtomicBoolean();
        KeyWatcher.watch("test", HEAD, new KeyReader() {
                    @Override
                    public Map<String, Stored> read() throws InterruptedException {
                        return views.take();
                    }

                    @Override
                    public void close() {
                        closed.set(true);
                    }
                })
                .close();
        assertThat(closed).isTrue();
    }

    private static Map<String, Stored> master(String host, long revision) {
        return Map.of(
                HEAD,
                new Stored(host + ":3306", revision, 0),
                HEAD + "/hostname",
                new Stored(host, revision, 0),
                HEAD + "/port",
                new Stored("3306", revision, 0),
                HEAD + "/ipv4",
                new Stored("", revision, 0),
                HEAD + "/ipv6",
                new Stored("", revision, 0));
    }
}

package io.heliograph.it.watch;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.it.servers.ConsulServer.Stored;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class StoreReadersTest {
    @Test
    void when_a_failback_is_one_write_then_it_passes() {
        assertThatCode(() -> expectOneWriteOfDb1("db1", "db1")).doesNotThrowAnyException();
    }

    @Test
    void when_another_master_is_seen_on_the_way_then_it_fails() {
        assertThatThrownBy(() -> expectOneWriteOfDb1("db1", "db2", "db1"))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("db2:3306");
    }

    private static void expectOneWriteOfDb1(String... hosts) {
        BlockingQueue<Map<String, Stored>> reads = new LinkedBlockingQueue<>();
        for (String host : hosts) {
            reads.add(StoreWatchTest.master(host, reads.size() + 1L));
        }
        try (StoreReaders readers = new StoreReaders()) {
            readers.watch("the store", prefix -> reads.take());
            readers.awaitMasters(List.of("main"), "db1:3306", "db1:3306");
        }
    }
}

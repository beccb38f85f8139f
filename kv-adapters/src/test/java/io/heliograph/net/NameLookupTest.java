package io.heliograph.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class NameLookupTest {

    private static final Duration LONG = Patience.seconds(20);

    private static <T> T result(CompletableFuture<T> future) throws Exception {
        return future.get(LONG.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static InetAddress[] loopback() throws UnknownHostException {
        return new InetAddress[] {InetAddress.getByName("127.0.0.1")};
    }

    @Test
    void when_the_host_is_an_ip_address_then_there_is_no_lookup() throws Exception {
        try (NameLookup names = new NameLookup(host -> {
            throw new UnknownHostException("lookup of " + host);
        })) {
            assertThat(result(names.resolve("10.0.1.5", LONG))).containsExactly(InetAddress.getByName("10.0.1.5"));
            assertThat(result(names.resolve("2001:db8::5", LONG)))
                    .containsExactly(InetAddress.getByName("2001:db8::5"));
        }
    }

    @Test
    void when_a_name_is_resolved_twice_then_there_are_two_lookups() throws Exception {
        AtomicInteger lookups = new AtomicInteger();
        try (NameLookup names = new NameLookup(host -> {
            lookups.incrementAndGet();
            return loopback();
        })) {
            result(names.resolve("db1", LONG));
            result(names.resolve("db1", LONG));

            assertThat(lookups).hasValue(2);
        }
    }

    @Test
    void when_a_lookup_hangs_then_all_callers_time_out_and_share_one_lookup() throws Exception {
        AtomicInteger lookups = new AtomicInteger();
        CountDownLatch never = new CountDownLatch(1);
        try (NameLookup names = new NameLookup(host -> {
            lookups.incrementAndGet();
            try {
                never.await();
            } catch (InterruptedException e) {
                throw new UnknownHostException("interrupted");
            }
            return loopback();
        })) {
            Duration timeout = Duration.ofSeconds(1);
            List<CompletableFuture<List<InetAddress>>> results = List.of(
                    names.resolve("db1", timeout), names.resolve("db1", timeout), names.resolve("db1", timeout));

            for (CompletableFuture<List<InetAddress>> each : results) {
                assertThatThrownBy(() -> result(each))
                        .hasRootCauseInstanceOf(IOException.class)
                        .hasMessageContaining("cannot resolve db1 within 1000 ms");
            }
            assertThat(lookups).hasValue(1);
        }
    }

    @Test
    void when_a_host_does_not_exist_then_the_error_names_it() {
        try (NameLookup names = new NameLookup(host -> {
            throw new UnknownHostException("Name or service not known");
        })) {
            assertThatThrownBy(() -> result(names.resolve("db1", LONG)))
                    .hasCauseInstanceOf(UnknownHostException.class)
                    .hasMessageContaining("cannot resolve db1: Name or service not known");
        }
    }
}

package io.heliograph.core.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReopeningAdapterTest {
    private final FakeClock clock = new FakeClock();
    private final List<String> secrets = new ArrayList<>();
    private Path file;
    private FakeStore newest;
    private StoreAdapter store;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        file = Files.writeString(directory.resolve("secret"), "first");
        store = new ReopeningAdapter(
                "test",
                () -> List.of(file),
                () -> {
                    String secret = Files.readString(file);
                    if (secret.equals("invalid")) {
                        throw new IOException("damaged");
                    }
                    if (secret.equals("truncated")) {
                        throw new IllegalStateException("a client library cannot parse it");
                    }
                    secrets.add(secret);
                    newest = new FakeStore();
                    return newest;
                },
                clock);
    }

    private void pingLater() throws StoreException {
        clock.advance(Duration.ofSeconds(1));
        store.ping();
    }

    @Test
    void when_a_file_is_missing_empty_or_invalid_then_the_old_adapter_stays_until_it_is_valid() throws Exception {
        pingLater();
        Files.delete(file);
        pingLater();
        for (String content : List.of("", "\n", "invalid", "second")) {
            Files.writeString(file, content);
            pingLater();
        }
        pingLater();

        assertThat(secrets).containsExactly("first", "second");
    }

    @Test
    void when_the_adapter_is_replaced_then_the_watch_moves_and_reports_the_gap() throws Exception {
        List<String> changed = new ArrayList<>();
        store.watch(List.of("t"), changed::add);

        Files.writeString(file, "second");
        pingLater();
        newest.report("t/a");

        assertThat(changed).containsExactly("t", "t/a");
    }

    @Test
    void when_a_client_library_fails_on_a_changed_file_then_calls_still_reach_the_old_adapter() throws Exception {
        Files.writeString(file, "truncated");

        assertThatCode(this::pingLater).doesNotThrowAnyException();
    }

    @Test
    void when_the_adapter_is_replaced_during_a_call_then_it_is_closed_only_after_that_call() throws Exception {
        FakeStore old = newest;
        Files.writeString(file, "second");
        old.runDuringRead(() -> {
            assertThatCode(this::pingLater).doesNotThrowAnyException();
            assertThat(old.isClosed()).isFalse();
        });

        store.read("t");

        assertThat(old.isClosed()).isTrue();
        assertThat(newest.isClosed()).isFalse();
    }
}

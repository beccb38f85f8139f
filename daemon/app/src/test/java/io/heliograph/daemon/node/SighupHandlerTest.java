package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.testing.Patience;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class SighupHandlerTest {

    private static final Duration SOON = Patience.seconds(10);

    private final SighupHandler sighup = new SighupHandler();
    private final AtomicInteger runs = new AtomicInteger();
    private final CountDownLatch proceed = new CountDownLatch(1);

    private static Set<Thread> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("sighup"))
                .collect(Collectors.toSet());
    }

    @Test
    void when_thousands_of_signals_arrive_then_one_run_is_active_and_one_waits() {
        Set<Thread> before = threads();
        sighup.attach(() -> {
            runs.incrementAndGet();
            try {
                proceed.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        sighup.signalled();
        await().atMost(SOON).until(() -> runs.get() == 1);
        for (int i = 0; i < 5_000; i++) {
            sighup.signalled();
        }
        assertThat(threads()).filteredOn(thread -> !before.contains(thread)).hasSize(1);
        proceed.countDown();
        await().during(Duration.ofMillis(200)).atMost(SOON).until(() -> runs.get() == 2);
    }

    @Test
    void when_signals_arrive_before_the_task_is_set_then_it_runs_once() {
        proceed.countDown();
        sighup.signalled();
        sighup.signalled();
        sighup.attach(runs::incrementAndGet);
        await().during(Duration.ofMillis(200)).atMost(SOON).until(() -> runs.get() == 1);
        sighup.signalled();
        await().atMost(SOON).until(() -> runs.get() == 2);
    }

    @Test
    void when_a_run_fails_then_the_next_signal_runs_the_task_again() {
        sighup.attach(() -> {
            runs.incrementAndGet();
            throw new IllegalStateException("expected by this test");
        });
        sighup.signalled();
        await().atMost(SOON).until(() -> runs.get() == 1);
        await().atMost(SOON).until(() -> {
            sighup.signalled();
            return runs.get() > 1;
        });
    }

    /** Main class of a process that only registers the handler. */
    static final class Listener {
        public static void main(String[] unused) {
            SighupHandler.listen();
        }
    }

    @Test
    void when_the_process_was_started_with_the_signal_ignored_then_a_warning_names_the_alternative() throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        "trap '' HUP; exec \"$0\" -Dlogback.configurationFile=logback.xml -cp \"$1\" \"$2\"",
                        java,
                        System.getProperty("java.class.path"),
                        Listener.class.getName())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output).contains("SIGHUP is ignored").contains("POST /v1/reload");
    }
}

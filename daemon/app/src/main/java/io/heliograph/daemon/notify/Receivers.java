package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.process.ProgramRunner;
import io.heliograph.kv.ErrorMessages;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The configured receivers of notifications: a command, and a {@link Webhook}. */
public final class Receivers {

    private Receivers() {}

    /**
     * Opens the receivers; the caller closes them.
     *
     * @param group returns a text that no other group has
     * @throws java.io.UncheckedIOException if the secret file cannot be read
     */
    public static List<Receiver> of(Configuration.Notifications settings, Supplier<String> group) {
        List<Receiver> receivers = new ArrayList<>();
        Path command = settings.command();
        if (command != null) {
            receivers.add(
                    new Program(command.toString(), new ProgramRunner(settings.timeout(), "notifications.timeout")));
        }
        if (settings.url() != null) {
            receivers.add(new Webhook(settings.url(), settings, group, System.getenv()));
        }
        return receivers;
    }

    /**
     * Sends a test and its end to all receivers at once. Blocks for up to twice {@code notifications.timeout}.
     *
     * @return the error by {@link Receiver#name}; an empty string if the receiver accepted the test
     */
    public static Map<String, String> test(Configuration.Notifications settings) {
        Map<Receiver, CompletableFuture<Receiver.Result>> tests = new LinkedHashMap<>();
        for (Receiver each : of(settings, () -> "test")) {
            tests.put(
                    each,
                    each.send(testEvent("warning", ""))
                            .thenCompose(first -> first.error().isEmpty()
                                    ? each.send(testEvent("ok", ", which has ended"))
                                    : CompletableFuture.completedFuture(first)));
        }
        Map<String, String> errors = new LinkedHashMap<>();
        tests.forEach(
                (receiver, test) -> errors.put(receiver.name(), test.join().error()));
        tests.keySet().forEach(Receiver::close);
        return errors;
    }

    private static ObjectNode testEvent(String severity, String suffix) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("event", "test")
                .put("cluster", "test")
                .put("text", "Heliograph: this is a test" + suffix)
                .put("severity", severity);
    }

    /** Gets an event as JSON on standard input, and its fields as environment variables. */
    private record Program(String name, ProgramRunner runner) implements Receiver {

        @Override
        public CompletableFuture<Result> send(ObjectNode event) {
            Map<String, String> variables = new HashMap<>();
            event.forEachEntry((field, value) ->
                    variables.put("HELIOGRAPH_EVENT_" + field.toUpperCase(Locale.ROOT), value.asText()));
            String id = UUID.randomUUID().toString();
            CompletableFuture<Result> result = runner.run(id, List.of(name), variables, event + "\n")
                    .exceptionally(ErrorMessages::oneLine)
                    .thenApply(error -> error.isEmpty() ? Result.ACCEPTED : new Result(Outcome.FAILED, error));
            var unused = result.whenComplete((ended, cancelled) -> runner.kill(id));
            return result;
        }

        @Override
        public void close() {
            runner.close();
        }
    }
}

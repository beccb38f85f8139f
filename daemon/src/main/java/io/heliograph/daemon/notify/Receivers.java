package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.config.Configuration;
import io.heliograph.daemon.config.Configuration.NotificationForm;
import io.heliograph.kv.SecretFile;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The configured receivers of notifications: a command, and a webhook. */
public final class Receivers {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** Client errors that are retried: timeout, too early, too many requests. */
    private static final Set<Integer> RETRYABLE_STATUSES = Set.of(408, 425, 429);

    /** PagerDuty rejects a longer summary. */
    private static final int MAX_SUMMARY = 1024;

    private static final String ENV_PREFIX = "HELIOGRAPH_EVENT_";

    private Receivers() {}

    /** One receiver for each configured destination, so that one that is down does not delay the other. */
    public static List<Notifier.Receiver> of(Configuration.Notifications settings) {
        List<Notifier.Receiver> receivers = new ArrayList<>();
        Path command = settings.command();
        if (command != null) {
            receivers.add(event -> run(command, event));
        }
        if (settings.url() != null) {
            URI url = URI.create(settings.url());
            HttpClient http = HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
            SecretFile secret = secret(settings);
            receivers.add(event -> {
                ObjectNode body = body(settings.form(), event, secret);
                if (body != null) {
                    post(http, url, body, settings.form() == NotificationForm.PAGERDUTY ? null : secret);
                }
            });
        }
        return receivers;
    }

    private static @Nullable SecretFile secret(Configuration.Notifications settings) {
        Path file = settings.secretFile();
        try {
            return file == null ? null : SecretFile.open(file);
        } catch (IOException e) {
            throw new UncheckedIOException("notifications.secret-file: " + e.getMessage(), e);
        }
    }

    /** The request body in the receiver's format; null for an event that is not sent in this format. */
    static @Nullable ObjectNode body(NotificationForm form, ObjectNode event, @Nullable SecretFile secret) {
        String text = event.path("text").asText();
        String severity = event.path("severity").asText();
        String subject = event.path("cluster").asText(event.path("node").asText());
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        return switch (form) {
            case EVENT -> event;
            case SLACK -> body.put("text", text);
            case TEAMS -> {
                ObjectNode card = body.put("type", "message")
                        .putArray("attachments")
                        .addObject()
                        .put("contentType", "application/vnd.microsoft.card.adaptive")
                        .putObject("content")
                        .put("$schema", "http://adaptivecards.io/schemas/adaptive-card.json")
                        .put("type", "AdaptiveCard")
                        .put("version", "1.4");
                card.putArray("body")
                        .addObject()
                        .put("type", "TextBlock")
                        .put("text", text)
                        .put("wrap", true);
                yield body;
            }
            case PAGERDUTY -> {
                // a master change is not an incident: nothing would resolve it
                if (severity.isEmpty()) {
                    yield null;
                }
                boolean isResolved = severity.equals("ok");
                body.put("routing_key", secret == null ? "" : secret.get())
                        .put("event_action", isResolved ? "resolve" : "trigger")
                        .put("dedup_key", "heliograph/" + (event.has("node") ? "node/" : "") + subject);
                if (!isResolved) {
                    body.putObject("payload")
                            .put("summary", text.substring(0, Math.min(text.length(), MAX_SUMMARY)))
                            .put("source", subject)
                            .put("severity", severity);
                }
                yield body;
            }
        };
    }

    /**
     * Sends a test to each receiver.
     *
     * @return the error by receiver; an empty string if the receiver accepted the test
     */
    public static Map<String, String> test(Configuration.Notifications settings) {
        Map<String, String> results = new LinkedHashMap<>();
        List<Notifier.Receiver> receivers = of(settings);
        for (Notifier.Receiver each : receivers) {
            boolean isProgram = settings.command() != null && each.equals(receivers.get(0));
            String problem = "";
            try {
                for (String severity : List.of("warning", "ok")) {
                    each.accept(JsonNodeFactory.instance
                            .objectNode()
                            .put("event", "test")
                            .put("cluster", "test")
                            .put(
                                    "text",
                                    "Heliograph: this is a test" + (severity.equals("ok") ? ", which has ended" : ""))
                            .put("severity", severity));
                }
            } catch (IOException e) {
                problem = String.valueOf(e.getMessage());
            }
            results.put(isProgram ? String.valueOf(settings.command()) : "url", problem);
        }
        return results;
    }

    private static void run(Path command, ObjectNode event) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command.toString())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        event.properties().forEach(field -> builder.environment()
                .put(
                        ENV_PREFIX + field.getKey().toUpperCase(Locale.ROOT),
                        field.getValue().asText().replace("\0", "")));
        Process process = builder.start();
        try (OutputStream input = process.getOutputStream()) {
            input.write((event + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // a program need not read it
        }
        try {
            if (!process.waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IOException(command + " did not end within " + TIMEOUT.toSeconds() + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } finally {
            process.destroyForcibly();
        }
        if (process.exitValue() != 0) {
            throw new IOException(command + " ended with exit code " + process.exitValue());
        }
    }

    private static void post(HttpClient http, URI url, ObjectNode event, @Nullable SecretFile secret)
            throws IOException {
        HttpRequest.Builder builder = HttpRequest.newBuilder(url)
                .timeout(TIMEOUT)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(event.toString()));
        if (secret != null) {
            builder.header("Authorization", "Bearer " + secret.get());
        }
        // the timeout of the request ends with the headers of the response
        CompletableFuture<HttpResponse<Void>> response =
                http.sendAsync(builder.build(), HttpResponse.BodyHandlers.discarding());
        try {
            int status = response.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).statusCode();
            boolean isPermanent = status >= 400 && status < 500 && !RETRYABLE_STATUSES.contains(status);
            if (isPermanent) {
                throw new Notifier.RejectedException(url.getHost() + " responded with status " + status);
            } else if (status >= 300) {
                throw new IOException(url.getHost() + " responded with status " + status);
            }
        } catch (ExecutionException | TimeoutException e) {
            response.cancel(true);
            throw new IOException(url.getHost() + ": " + Objects.requireNonNullElse(e.getCause(), e), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}

package io.heliograph.daemon.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.core.config.Configuration.NotificationForm;
import io.heliograph.core.config.Configuration.Notifications;
import io.heliograph.core.text.SafeText;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.SecretFile;
import io.heliograph.net.DirectSocketFactory;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import okhttp3.Call;
import okhttp3.Credentials;
import okhttp3.HttpUrl;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import org.jspecify.annotations.Nullable;

/**
 * Posts events to a URL with HTTP/1.1. Its errors name the host only, because the rest of the URL is often the secret.
 */
final class Webhook implements Receiver {

    /**
     * Client errors that do not depend on the event: credentials of the receiver or the proxy, timeout, too early, too
     * many requests.
     */
    private static final Set<Integer> RETRYABLE_STATUSES = Set.of(401, 403, 407, 408, 425, 429);

    private static final int TOO_MANY_REQUESTS = 429;
    /** A longer {@code Retry-After} is more likely a mistake than a reason to hold back an alert. */
    private static final Duration MAX_RETRY_AFTER = Duration.ofMinutes(5);

    private static final String PROXY_AUTHORIZATION = "Proxy-Authorization";
    private static final MediaType JSON = MediaType.get("application/json");

    private final HttpUrl url;
    private final Notifications settings;
    private final Supplier<String> group;
    private final @Nullable SecretFile secret;
    private final OkHttpClient http;
    private final ExecutorService threads = Executors.newCachedThreadPool(new DefaultThreadFactory("webhook", true));
    /** The host and the proxy, for errors. */
    private final String route;
    /**
     * Why nothing can be sent; empty if the proxy is valid. A variable that is meant for other programs must not stop
     * the node.
     */
    private final String proxyError;

    /**
     * @param group see {@link PagerDuty}
     * @param environment has the variables that name a proxy
     */
    Webhook(String url, Notifications settings, Supplier<String> group, Map<String, String> environment) {
        this.group = group;
        this.url = HttpUrl.get(url);
        this.settings = settings;
        this.secret = secret(settings.secretFile());
        OkHttpClient.Builder client = new OkHttpClient.Builder()
                .protocols(List.of(Protocol.HTTP_1_1))
                .followRedirects(false)
                .connectTimeout(settings.timeout().dividedBy(2)) // leaves time for a second address
                .readTimeout(Duration.ZERO)
                .writeTimeout(Duration.ZERO);
        String name = Objects.requireNonNullElse(settings.proxy(), ProxyVariables.proxyFor(this.url, environment));
        boolean isDirect = name.isEmpty() || name.equals(Notifications.NO_PROXY);
        HttpUrl proxy = isDirect ? null : HttpUrl.parse(name.contains("://") ? name : "http://" + name);
        if (proxy != null) {
            useProxy(client, proxy);
        } else if (!name.isEmpty()) {
            client.proxy(Proxy.NO_PROXY).socketFactory(new DirectSocketFactory());
        }
        http = client.build();
        route = this.url.host()
                + (proxy == null ? "" : " (through the proxy " + proxy.host() + ":" + proxy.port() + ")");
        proxyError = isDirect || (proxy != null && !proxy.isHttps())
                ? ""
                : "the variable " + this.url.scheme() + "_proxy is not like http://proxy:3128; set notifications.proxy";
    }

    private static void useProxy(OkHttpClient.Builder client, HttpUrl proxy) {
        String credentials = Credentials.basic(proxy.username(), proxy.password(), StandardCharsets.UTF_8);
        client.proxy(new Proxy(Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.host(), proxy.port())))
                .proxyAuthenticator((unused, challenge) ->
                        proxy.username().isEmpty() || challenge.request().header(PROXY_AUTHORIZATION) != null
                                ? null
                                : challenge
                                        .request()
                                        .newBuilder()
                                        .header(PROXY_AUTHORIZATION, credentials)
                                        .build());
    }

    private static @Nullable SecretFile secret(@Nullable Path file) {
        try {
            return file == null ? null : SecretFile.open(file);
        } catch (IOException e) {
            throw new UncheckedIOException("notifications.secret-file: " + e.getMessage(), e);
        }
    }

    @Override
    public String name() {
        return "url";
    }

    @Override
    public boolean isChat() {
        return settings.form() == NotificationForm.SLACK || settings.form() == NotificationForm.TEAMS;
    }

    @Override
    public boolean getsMasterChanges() {
        return settings.form() != NotificationForm.PAGERDUTY; // nothing would resolve the incident
    }

    @Override
    public CompletableFuture<Result> send(ObjectNode event) {
        return send(event, false);
    }

    @Override
    public CompletableFuture<Result> sendNewCritical(ObjectNode event) {
        return send(event, true);
    }

    private CompletableFuture<Result> send(ObjectNode event, boolean isNewCritical) {
        if (!proxyError.isEmpty()) {
            return CompletableFuture.completedFuture(new Result(Outcome.UNAVAILABLE, proxyError));
        }
        List<ObjectNode> bodies = settings.form() == NotificationForm.PAGERDUTY
                ? new PagerDuty(secret == null ? "" : secret.get(), group.get()).requests(event, isNewCritical)
                : List.of(body(settings.form(), event));
        List<Call> calls = bodies.stream().map(this::call).toList();
        // OkHttp's own timeout would not end a DNS lookup
        CompletableFuture<Result> result = CompletableFuture.supplyAsync(() -> executeInOrder(calls), threads)
                .completeOnTimeout(timedOut(), settings.timeout().toMillis(), TimeUnit.MILLISECONDS);
        var unused = result.whenComplete((ended, cancelled) -> calls.forEach(Call::cancel));
        return result;
    }

    private Call call(ObjectNode body) {
        Request.Builder request = new Request.Builder()
                .url(url)
                .post(RequestBody.create(body.toString().getBytes(StandardCharsets.UTF_8), JSON));
        if (secret != null && settings.form() != NotificationForm.PAGERDUTY) {
            request.header("Authorization", "Bearer " + secret.get());
        }
        return http.newCall(request.build());
    }

    private Result executeInOrder(List<Call> calls) {
        for (Call call : calls) {
            Result result = execute(call);
            if (result.outcome() != Outcome.ACCEPTED) {
                return result;
            }
        }
        return Result.ACCEPTED;
    }

    private Result timedOut() {
        return new Result(
                Outcome.FAILED,
                route + " did not respond within " + settings.timeout().toSeconds() + " s (notifications.timeout)");
    }

    private Result execute(Call call) {
        try (Response response = call.execute()) {
            return response.isSuccessful() ? Result.ACCEPTED : failure(response);
        } catch (IOException | RuntimeException e) {
            boolean isUnreachable = e instanceof ConnectException
                    || e instanceof UnknownHostException
                    || e instanceof InterruptedIOException;
            // the exception can quote a malformed response, and that can repeat the request
            String cause = e instanceof ProtocolException ? "invalid HTTP response" : ErrorMessages.oneLine(e);
            return new Result(
                    isUnreachable ? Outcome.UNAVAILABLE : Outcome.FAILED,
                    "cannot send to " + route + ": " + SafeText.line(cause)
                            + (isUnreachable && http.proxy() == null
                                    ? "; if a proxy is required, set notifications.proxy"
                                    : ""));
        }
    }

    private Result failure(Response response) throws IOException {
        int status = response.code();
        // Slack explains with one word, such as channel_is_archived; other bodies can repeat the URL
        String word = response.peekBody(64).string().strip();
        boolean isShown = word.matches("[a-z_]{1,40}") && !url.toString().contains(word);
        String error = route + " responded with status " + status + (isShown ? " (" + word + ")" : "")
                + switch (status) {
                    case 400, 415, 422 -> "; check notifications.form";
                    case 401, 403 -> "; check notifications.url and notifications.secret-file";
                    case 301, 302, 307, 308, 404, 405, 410 -> "; check notifications.url";
                    case 407 -> "; check the user and password of the proxy";
                    default -> "";
                };
        if (status >= 400 && status < 500 && !RETRYABLE_STATUSES.contains(status)) {
            return new Result(Outcome.REJECTED, error);
        }
        Duration wait = retryAfter(response);
        return new Result(
                status == TOO_MANY_REQUESTS || !wait.isZero() ? Outcome.UNAVAILABLE : Outcome.FAILED, error, wait);
    }

    /**
     * Seconds or a date (RFC 9110, section 10.2.3). A date is compared with the receiver's own clock, if it sends that.
     */
    private static Duration retryAfter(Response response) {
        String text = Objects.requireNonNullElse(response.header("Retry-After"), "");
        Instant date = response.headers().getInstant("Retry-After");
        Instant now = Objects.requireNonNullElseGet(response.headers().getInstant("Date"), Instant::now);
        double seconds = text.matches("\\d+")
                ? Double.parseDouble(text)
                : date == null ? 0 : date.getEpochSecond() - now.getEpochSecond();
        return Duration.ofSeconds(Math.max(0, Math.min((long) seconds, MAX_RETRY_AFTER.toSeconds())));
    }

    /**
     * Escapes {@code & < >}, with which Slack writes links and mentions, and breaks up the Markdown links of Teams and
     * Mattermost, and Mattermost's mentions.
     */
    private static String forChat(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("](", "] (")
                .replaceAll("(?i)@(?=(channel|here|all|everyone)\\b)", "@ ");
    }

    /** The request body in the receiver's format; see also {@link PagerDuty}. */
    static ObjectNode body(NotificationForm form, ObjectNode event) {
        String text = event.path("text").asText();
        String subject = event.path(PagerDuty.subjectType(event)).asText();
        String link = event.path("url").asText();
        String runbook = event.path("runbook").asText();
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        return switch (form) {
            case EVENT, PAGERDUTY -> event;
            case SLACK ->
                body.put(
                        "text",
                        forChat(text)
                                + (link.isEmpty() ? "" : "\n" + link)
                                + (runbook.isEmpty() ? "" : "\nRunbook: " + runbook));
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
                        .put("text", forChat(text))
                        .put("wrap", true);
                if (!link.isEmpty()) {
                    card.putArray("actions")
                            .addObject()
                            .put("type", "Action.OpenUrl")
                            .put("title", "Show " + subject)
                            .put("url", link);
                }
                if (!runbook.isEmpty()) {
                    card.withArrayProperty("actions")
                            .addObject()
                            .put("type", "Action.OpenUrl")
                            .put("title", "Runbook")
                            .put("url", runbook);
                }
                yield body;
            }
        };
    }

    @Override
    public void close() {
        threads.shutdownNow();
        http.connectionPool().evictAll();
    }
}

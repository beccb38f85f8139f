package io.heliograph.daemon.cli.client;

import com.google.common.base.Throwables;
import io.heliograph.core.text.SafeText;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.net.DirectSocketFactory;
import io.heliograph.raft.net.TlsContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import okhttp3.Call;
import okhttp3.ConnectionPool;
import okhttp3.ConnectionSpec;
import okhttp3.EventListener;
import okhttp3.Headers;
import okhttp3.HttpUrl;
import okhttp3.Interceptor;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okio.BufferedSource;
import org.jspecify.annotations.Nullable;

/**
 * Sends each HTTP request at most once, without a proxy, and by default on a new connection. Thread-safe.
 *
 * <p>It uses OkHttp because the JDK's clients resend a GET when its connection breaks, and the orchestrator-compatible
 * API writes with GET.
 */
final class HttpTransport {

    /**
     * @param body decoded as UTF-8; empty when there is none
     */
    record RawResponse(int status, String body, Headers headers) {}

    /** The request was not sent: no connection, or TLS failed. */
    static final class NotSentException extends IOException {
        /** Whether a server took part in the TLS handshake. */
        final boolean hasAnswered;

        NotSentException(String message, boolean hasAnswered) {
            super(message);
            this.hasAnswered = hasAnswered;
        }
    }

    /** The request was sent, but no complete response arrived in time. */
    static final class ResponseTimeoutException extends IOException {}

    /** Records how far a call got. */
    private static final class Progress extends EventListener {
        boolean hasStartedTls;
        boolean hasStartedRequest;
        boolean hasResponse;

        @Override
        public void secureConnectStart(Call call) {
            hasStartedTls = true;
        }

        @Override
        public void requestHeadersStart(Call call) {
            hasStartedRequest = true;
        }

        @Override
        public void responseHeadersEnd(Call call, Response response) {
            hasResponse = true;
        }
    }

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_IDLE_CONNECTIONS = 32;
    private static final long MAX_BODY_BYTES = 64 * 1024 * 1024;
    private static final MediaType JSON = MediaType.get("application/json");

    private final ClientCredentials credentials;
    private @Nullable TlsContext tls;

    /** By scheme and IP address: OkHttp reuses a connection only for the same socket factories and resolver. */
    private final Map<String, OkHttpClient> clients = new ConcurrentHashMap<>();

    private volatile boolean reusesConnections;

    HttpTransport(ClientCredentials credentials) {
        this.credentials = credentials;
    }

    void reuseConnections() {
        reusesConnections = true;
    }

    /** As {@link #send(HttpUrl, String, String, Headers, Duration)}, with the usual headers. */
    RawResponse send(HttpUrl url, String method, String body, Duration timeout) throws IOException {
        return send(url, method, body, Headers.of(), timeout);
    }

    /**
     * @param body sent as JSON, except with GET; empty for none
     * @param headers are added to the usual ones, or replace them
     * @param timeout limit for the whole request, including the connection and the response
     * @throws NotSentException when nothing was sent
     * @throws ResponseTimeoutException when the request was sent, but no complete response arrived in time
     * @throws IOException when the connection broke after something may have been sent, or the response is not HTTP or
     *     is larger than 64 MiB
     */
    RawResponse send(HttpUrl url, String method, String body, Headers headers, Duration timeout) throws IOException {
        Request request = request(url, method, body, headers);
        long deadline = System.nanoTime() + timeout.toNanos();
        String failure = "timeout";
        // without its retries, OkHttp tries only the first address of a host
        for (InetAddress address : addresses(url.host())) {
            Progress progress = new Progress();
            Call call = clients.computeIfAbsent(
                            url.scheme() + " " + address,
                            key -> client(url.isHttps())
                                    .dns(host -> List.of(address))
                                    .build())
                    .newBuilder()
                    .eventListener(progress)
                    .build()
                    .newCall(request);
            long nanosLeft = deadline - System.nanoTime();
            if (nanosLeft <= 0) {
                break;
            }
            call.timeout().timeout(nanosLeft, TimeUnit.NANOSECONDS);
            try (Response response = call.execute()) {
                return read(response);
            } catch (IOException e) {
                if (progress.hasStartedRequest) {
                    throw afterSending(url, e, progress);
                }
                if (progress.hasStartedTls) {
                    throw new NotSentException("TLS failed: " + reason(e), !(e instanceof InterruptedIOException));
                }
                failure = reason(e);
            }
        }
        throw new NotSentException(failure, false);
    }

    private Request request(HttpUrl url, String method, String body, Headers headers) {
        Request.Builder request = new Request.Builder()
                .url(url)
                .method(
                        method,
                        method.equals("GET") ? null : RequestBody.create(body.getBytes(StandardCharsets.UTF_8), JSON))
                .header("User-Agent", "heliograph")
                .header("Accept", "application/json")
                // if a pooled connection turned out to be closed, the outcome of its request would be unknown
                .header("Connection", reusesConnections ? "keep-alive" : "close");
        if (!url.encodedPath().equals("/health/live")) {
            credentials.authorization().ifPresent(value -> request.header("Authorization", value));
        }
        headers.names().forEach(name -> request.header(name, Objects.requireNonNull(headers.get(name))));
        return request.build();
    }

    private OkHttpClient.Builder client(boolean isHttps) {
        OkHttpClient.Builder client = new OkHttpClient.Builder()
                .retryOnConnectionFailure(false)
                .connectionPool(new ConnectionPool(MAX_IDLE_CONNECTIONS, 2, TimeUnit.SECONDS))
                .followRedirects(false)
                .addNetworkInterceptor(HttpTransport::withoutRetryAfter)
                .proxy(Proxy.NO_PROXY)
                .socketFactory(new DirectSocketFactory())
                .protocols(List.of(Protocol.HTTP_1_1))
                .connectionSpecs(List.of(isHttps ? ConnectionSpec.MODERN_TLS : ConnectionSpec.CLEARTEXT))
                .connectTimeout(CONNECT_TIMEOUT)
                .readTimeout(Duration.ZERO)
                .writeTimeout(Duration.ZERO);
        return isHttps ? client.sslSocketFactory(tls().context().getSocketFactory(), tls().trust()) : client;
    }

    /** OkHttp resends a request after a 503 with {@code Retry-After: 0}, even if its retries are off. */
    private static Response withoutRetryAfter(Interceptor.Chain chain) throws IOException {
        return chain.proceed(chain.request())
                .newBuilder()
                .removeHeader("Retry-After")
                .build();
    }

    private synchronized TlsContext tls() {
        if (tls == null) {
            try {
                tls = credentials.files().context(Instant.now());
            } catch (IOException e) {
                throw CliException.usage(String.valueOf(e.getMessage()));
            }
        }
        return tls;
    }

    private static InetAddress[] addresses(String host) throws NotSentException {
        try {
            return InetAddress.getAllByName(host);
        } catch (UnknownHostException e) {
            throw new NotSentException("unknown host '" + host + "'", false);
        }
    }

    private static RawResponse read(Response response) throws IOException {
        BufferedSource body = Objects.requireNonNull(response.body()).source();
        if (body.request(MAX_BODY_BYTES + 1)) {
            throw new IOException("the response is larger than " + MAX_BODY_BYTES + " bytes");
        }
        return new RawResponse(response.code(), body.readUtf8(), response.headers());
    }

    private IOException afterSending(HttpUrl url, IOException e, Progress progress) {
        if (e instanceof InterruptedIOException) {
            return new ResponseTimeoutException();
        }
        if (isCertificateRejected(e)) {
            return new NotSentException("it rejects our certificate: " + e.getMessage(), true);
        }
        boolean mayNeedCertificate =
                url.isHttps() && credentials.files().certificate().isEmpty();
        String hint = mayNeedCertificate
                ? " (it may require a certificate: --certificate and --key)"
                : url.isHttps() || progress.hasResponse ? "" : " (it may require https://)";
        return new IOException(
                SafeText.line(Objects.requireNonNullElse(e.getMessage(), "incomplete response")) + hint, e);
    }

    /** With TLS 1.3 the server checks the client certificate after the client has finished its handshake. */
    private static boolean isCertificateRejected(IOException e) {
        String message = String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT);
        return e instanceof SSLException
                && message.contains("received fatal alert:")
                && (message.contains("certificate") || message.contains("unknown_ca"));
    }

    private static String reason(IOException e) {
        if (e instanceof InterruptedIOException) {
            return "timeout";
        }
        // the message for a wrong host name has several lines, and the last one lists the certificate's names
        return String.valueOf(Throwables.getRootCause(e).getMessage()).replaceAll("\\s+", " ");
    }
}

package io.heliograph.kv.consul;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.orbitz.consul.KeyValueClient;
import com.orbitz.consul.model.kv.TxResponse;
import com.orbitz.consul.model.kv.Value;
import com.orbitz.consul.util.Jackson;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoreTls;
import io.heliograph.net.DirectSocketFactory;
import java.io.IOException;
import java.net.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import okhttp3.Callback;
import okhttp3.ConnectionSpec;
import okhttp3.Dispatcher;
import okhttp3.Dns;
import okhttp3.HttpUrl;
import okhttp3.Interceptor;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.ResponseBody;
import okio.BufferedSink;
import okio.ByteString;
import org.jspecify.annotations.Nullable;
import retrofit2.Call;
import retrofit2.Response;
import retrofit2.Retrofit;
import retrofit2.converter.jackson.JacksonConverterFactory;
import retrofit2.http.Body;
import retrofit2.http.Headers;
import retrofit2.http.PUT;
import retrofit2.http.Path;
import retrofit2.http.QueryMap;

/**
 * Sends the adapter's requests to a Consul agent. It uses consul-client's Retrofit interface and model classes, but not
 * its entry point {@code Consul.builder()}, which
 *
 * <ul>
 *   <li>has no timeout for a whole call, so that a slowly trickling response could block a caller forever,
 *   <li>does not tell whether a transaction was sent before a failure,
 *   <li>encodes values in the platform's character set,
 *   <li>hides the body of a 409, which tells a conflict from a missing permission, in an exception message.
 * </ul>
 */
final class ConsulHttp implements AutoCloseable {

    private static final int SERVER_ERROR = 500;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    /** Consul sends this header even if a key does not exist. A 404 without it comes from a proxy. */
    private static final String INDEX = "X-Consul-Index";

    private static final MediaType JSON = MediaType.get("application/json");
    private static final MediaType BINARY = MediaType.get("application/octet-stream");

    private final HttpUrl base;
    private final @Nullable String serverName;
    private final OkHttpClient client;
    private final KeyValueClient.Api reads;
    private final Writes writes;
    /** Client with a long timeout, for blocking queries. */
    private final OkHttpClient blockingQueries;

    private final Duration timeout;
    private volatile boolean closed;

    /**
     * Does not contact the agent.
     *
     * @param maxBytes maximum size of a response
     */
    ConsulHttp(ConsulSettings settings, long maxBytes) {
        timeout = settings.timeout();
        base = Objects.requireNonNull(HttpUrl.parse(settings.url().replaceAll("/+$", "") + "/v1/"));
        StoreTls tls = settings.tls();
        serverName = tls == null || !base.isHttps() ? null : tls.serverName();
        OkHttpClient.Builder builder =
                new OkHttpClient.Builder().proxy(Proxy.NO_PROXY).socketFactory(new DirectSocketFactory());
        // each watched path has a query in progress
        Dispatcher dispatcher = new Dispatcher();
        dispatcher.setMaxRequestsPerHost(dispatcher.getMaxRequests());
        builder.dispatcher(dispatcher);
        if (!base.isHttps()) {
            // otherwise, OkHttp reads all CA certificates of the system, which delays the start of the node
            builder.connectionSpecs(List.of(ConnectionSpec.CLEARTEXT));
        } else if (tls != null) {
            builder.sslSocketFactory(tls.context().getSocketFactory(), tls.trust());
            // prepare() replaces the host by the server name, which need not exist in DNS
            builder.dns(name -> Dns.SYSTEM.lookup(base.host()));
            if (!tls.isVerified()) {
                builder.hostnameVerifier((name, session) -> true);
            }
        }
        client = builder.connectTimeout(timeout)
                .readTimeout(timeout)
                .writeTimeout(timeout)
                .callTimeout(timeout)
                // a redirect would send the token to another host
                .followRedirects(false)
                .addInterceptor(chain ->
                        BoundedResponseBody.bound(chain.proceed(prepare(chain, settings)), maxBytes, chain.call()))
                .build();
        reads = api(client, KeyValueClient.Api.class);
        blockingQueries = client.newBuilder()
                .callTimeout(Duration.ZERO)
                .readTimeout(Duration.ZERO)
                .build();
        // a retry inside OkHttp would hide that the first transaction may have been committed
        writes = api(client.newBuilder().retryOnConnectionFailure(false).build(), Writes.class);
    }

    private <T> T api(OkHttpClient http, Class<T> type) {
        return new Retrofit.Builder()
                .baseUrl(base)
                .client(http)
                .addConverterFactory(JacksonConverterFactory.create(Jackson.MAPPER))
                .build()
                .create(type);
    }

    /** As {@link KeyValueClient.Api}, whose responses cannot contain anything but keys. */
    private interface Writes {

        /** Requests an uncompressed response: compressing takes longer than sending. */
        @PUT("txn")
        @Headers("Accept-Encoding: identity")
        Call<ResponseBody> transact(@Body RequestBody operations);

        @PUT("kv/{key}")
        Call<Boolean> put(@Path("key") String key, @Body RequestBody value, @QueryMap Map<String, Object> query);
    }

    /**
     * Reads {@code key} or, if {@code recurse} is true, all keys that start with it.
     *
     * <p>OkHttp may retry on a new connection if the pooled one is dead; the call's timeout covers both attempts.
     */
    List<Value> read(String key, boolean recurse) throws ReadFailure {
        Map<String, Object> query =
                recurse ? Map.of("consistent", "true", "recurse", "true") : Map.of("consistent", "true");
        try {
            Response<List<Value>> response = reads.getValue(key, query).execute();
            if (response.code() == NOT_FOUND && response.headers().get(INDEX) != null) {
                return List.of();
            }
            List<Value> body = response.body();
            if (response.isSuccessful() && body != null) {
                return body;
            }
            throw ConsulError.of(response).whileReading();
        } catch (IOException e) {
            throw ReadFailure.of(e);
        }
    }

    /**
     * Result of a read-only transaction: either all values, or the positions of the keys that made it fail.
     *
     * @param values the values; empty if the transaction failed
     * @param missing positions of the keys that do not exist, from 0
     * @param failed positions of the keys that cannot be read for another reason
     */
    record ReadTxnResult(List<Value> values, Set<Integer> missing, Set<Integer> failed) {

        private static ReadTxnResult of(TxResponse response) {
            List<Value> values = response.results().stream()
                    .flatMap(result -> result.values().stream())
                    .toList();
            return new ReadTxnResult(values, Set.of(), Set.of());
        }

        private static ReadTxnResult ofErrors(JsonNode response) {
            Set<Integer> missing = new HashSet<>();
            Set<Integer> failed = new HashSet<>();
            for (JsonNode error : response.path("Errors")) {
                boolean isMissing = error.path("What").asText().endsWith("doesn't exist");
                (isMissing ? missing : failed).add(error.path("OpIndex").asInt());
            }
            return new ReadTxnResult(List.of(), missing, failed);
        }
    }

    /**
     * Reads several keys with one transaction.
     *
     * @param keys at most {@link ConsulTransaction#MAX_OPERATIONS}
     */
    ReadTxnResult readTogether(List<String> keys) throws ReadFailure {
        String json = keys.stream().map(ConsulTransaction::get).collect(Collectors.joining(",", "[", "]"));
        try {
            Response<TxResponse> response = reads.performTransaction(
                            RequestBody.create(json, JSON), Map.of("consistent", "true"))
                    .execute();
            TxResponse body = response.body();
            if (response.isSuccessful() && body != null) {
                return ReadTxnResult.of(body);
            }
            ResponseBody error = response.errorBody();
            if (response.code() == CONFLICT && error != null) {
                return ReadTxnResult.ofErrors(Jackson.MAPPER.readTree(error.bytes()));
            }
            throw ConsulError.of(response).whileReading();
        } catch (IOException e) {
            throw ReadFailure.of(e);
        }
    }

    /** Names of all datacenters that the agent knows, including its own, sorted. */
    List<String> datacenters() throws ReadFailure {
        List<String> names = new ArrayList<>();
        catalog("datacenters").forEach(name -> names.add(name.asText()));
        Collections.sort(names);
        return names;
    }

    /**
     * Reads from the catalog.
     *
     * @param path below {@code /v1/catalog/}
     * @throws ReadFailure also if the agent or a proxy in between does not allow this request
     */
    JsonNode catalog(String path) throws ReadFailure {
        HttpUrl url = base.newBuilder().addPathSegments("catalog/" + path).build();
        try (okhttp3.Response response =
                client.newCall(new Request.Builder().url(url).build()).execute()) {
            ResponseBody body = response.body();
            if (response.isSuccessful() && body != null) {
                return Jackson.MAPPER.readTree(body.bytes());
            }
            String text = "reading the catalog: HTTP " + response.code();
            throw response.code() >= SERVER_ERROR
                    ? new ReadFailure(new StoreResult.Unavailable(text))
                    : new ReadFailure(new StoreResult.Rejected(text));
        } catch (JsonProcessingException e) {
            throw new ReadFailure(new StoreResult.Rejected("reading the catalog: the response is not JSON"));
        } catch (IOException e) {
            throw new ReadFailure(new StoreResult.Unavailable("reading the catalog: " + ErrorMessages.oneLine(e)));
        }
    }

    /**
     * Sends a transaction that is certain to fail, to obtain the errors of its operations.
     *
     * @return errors by position of the operation; empty if the response is not from Consul
     */
    Map<Integer, String> tryTransaction(String json) throws ReadFailure {
        try {
            Response<ResponseBody> response =
                    writes.transact(RequestBody.create(json, JSON)).execute();
            Map<Integer, String> errors = new HashMap<>();
            ResponseBody error = response.errorBody();
            if (response.code() == CONFLICT && error != null) {
                for (JsonNode each : Jackson.MAPPER.readTree(error.bytes()).path("Errors")) {
                    errors.put(each.path("OpIndex").asInt(), each.path("What").asText());
                }
            } else if (!response.isSuccessful()) {
                throw ConsulError.of(response).whileReading();
            }
            return errors;
        } catch (IOException e) {
            throw ReadFailure.of(e);
        }
    }

    /**
     * Sends a transaction.
     *
     * @param written called with each key that exists after the commit, and its ModifyIndex
     */
    StoreResult transact(String json, ObjLongConsumer<String> written) {
        TrackedRequestBody body = new TrackedRequestBody(JSON, json);
        return send(writes.transact(body), body, response -> readIndexes(response, written));
    }

    /** Skips everything but key and ModifyIndex of each result: the response repeats all that was sent. */
    private static void readIndexes(ResponseBody response, ObjLongConsumer<String> written) throws IOException {
        try (JsonParser json = Jackson.MAPPER.getFactory().createParser(response.bytes())) {
            while (json.nextToken() != null) {
                if (json.hasToken(JsonToken.START_OBJECT) && "KV".equals(json.currentName())) {
                    readIndex(json, written);
                }
            }
        }
    }

    private static void readIndex(JsonParser json, ObjLongConsumer<String> written) throws IOException {
        String key = "";
        long index = 0;
        for (String field = json.nextFieldName(); field != null; field = json.nextFieldName()) {
            json.nextToken();
            if (field.equals("Key")) {
                key = json.getText();
            } else if (field.equals("ModifyIndex")) {
                index = json.getValueAsLong();
            }
            json.skipChildren();
        }
        written.accept(key, index);
    }

    /** Writes one key if its ModifyIndex is still {@code modifyIndex}; 0 if the key must not exist. */
    StoreResult put(String key, String value, long flags, long modifyIndex) {
        TrackedRequestBody body = new TrackedRequestBody(BINARY, value);
        return send(writes.put(key, body, Map.of("cas", modifyIndex, "flags", flags)), body, unused -> {});
    }

    private interface ResponseReader<T> {
        void read(T response) throws IOException;
    }

    private static <T> StoreResult send(Call<T> call, TrackedRequestBody body, ResponseReader<T> onSuccess) {
        try {
            Response<T> response = call.execute();
            if (!response.isSuccessful()) {
                return ConsulError.of(response).whileWriting();
            }
            T result = response.body();
            if (Boolean.FALSE.equals(result)) {
                return new StoreResult.Conflict("the key changed since it was read");
            }
            if (result != null) {
                onSuccess.read(result);
            }
            return new StoreResult.Delivered();
        } catch (IOException e) {
            String line = "writing: " + ErrorMessages.oneLine(e);
            return body.started ? new StoreResult.Indeterminate(line) : new StoreResult.Unavailable(line);
        }
    }

    /** Body of a write request. */
    private static final class TrackedRequestBody extends RequestBody {

        private final MediaType type;
        private final byte[] bytes;
        /** Whether sending began. While this is false, the server has not received a complete request. */
        private volatile boolean started;

        TrackedRequestBody(MediaType type, String text) {
            this.type = type;
            this.bytes = text.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public MediaType contentType() {
            return type;
        }

        @Override
        public long contentLength() {
            return bytes.length;
        }

        @Override
        public void writeTo(BufferedSink sink) throws IOException {
            started = true;
            sink.write(bytes);
        }
    }

    /** Receives the result of {@link #awaitChange}, on an OkHttp thread. */
    interface KeyIndexes {

        void received(long index);

        /** @param cause one line */
        void failed(String cause);
    }

    /**
     * Starts a blocking query for the keys below a path.
     *
     * @param path without a trailing slash; empty for all keys
     * @param index last known index; Consul responds immediately if the path's index differs
     * @param wait maximum blocking time; Consul adds up to a sixteenth as jitter
     * @return cancels the query
     */
    Runnable awaitChange(String path, long index, Duration wait, KeyIndexes result) {
        HttpUrl url = base.newBuilder()
                .addPathSegments(path.isEmpty() ? "kv/" : "kv/" + path + "/")
                .addQueryParameter("keys", "")
                .addQueryParameter("separator", "/")
                .addQueryParameter("index", Long.toString(index))
                .addQueryParameter("wait", wait.toSeconds() + "s")
                .build();
        okhttp3.Call call =
                blockingQueries.newCall(new Request.Builder().url(url).build());
        call.timeout().timeout(wait.plus(wait.dividedBy(8)).plus(timeout).toMillis(), TimeUnit.MILLISECONDS);
        call.enqueue(new Callback() {
            @Override
            public void onFailure(okhttp3.Call failed, IOException e) {
                result.failed(ErrorMessages.oneLine(e));
            }

            @Override
            public void onResponse(okhttp3.Call call, okhttp3.Response response) {
                String next = response.headers().get(INDEX);
                response.close();
                if (next != null
                        && next.matches("[0-9]{1,18}")
                        && (response.isSuccessful() || response.code() == NOT_FOUND)) {
                    result.received(Long.parseLong(next));
                } else {
                    result.failed("HTTP " + response.code() + (next == null ? " without " + INDEX : "")
                            + " for a blocking query");
                }
            }
        });
        return call::cancel;
    }

    /** Cancels calls in progress and rejects new ones. */
    @Override
    public void close() {
        closed = true;
        client.dispatcher().cancelAll();
        client.dispatcher().executorService().shutdown();
        client.connectionPool().evictAll();
    }

    /**
     * Adds datacenter, credentials and server name. Also restores the slashes in keys, which Retrofit escapes, because
     * some proxies do not accept escaped ones.
     */
    private Request prepare(Interceptor.Chain chain, ConsulSettings settings) throws IOException {
        if (closed) {
            throw new IOException("the store is closed");
        }
        Request request = chain.request();
        String path = request.url().encodedPath().replace("%2F", "/");
        HttpUrl.Builder url = request.url().newBuilder().encodedPath(path);
        if (settings.datacenter() != null) {
            url.addQueryParameter("dc", settings.datacenter());
        }
        Request.Builder prepared = request.newBuilder();
        if (serverName != null) {
            // OkHttp takes the name for TLS from the URL; a proxy in front of the agent still needs the real one
            url.host(serverName);
            prepared.header("Host", base.uri().getRawAuthority());
        }
        prepared.url(url.build());
        if (settings.basicAuth() != null) {
            prepared.header(
                    "Authorization",
                    "Basic " + ByteString.encodeUtf8(settings.basicAuth()).base64());
        }
        String token = settings.token();
        if (token != null) {
            prepared.header("X-Consul-Token", token);
        }
        return prepared.build();
    }
}

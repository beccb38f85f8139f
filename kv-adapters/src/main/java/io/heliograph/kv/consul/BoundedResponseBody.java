package io.heliograph.kv.consul;

import com.google.common.base.Throwables;
import io.heliograph.kv.ReadBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import okhttp3.Call;
import okhttp3.MediaType;
import okhttp3.Response;
import okhttp3.ResponseBody;
import okio.Buffer;
import okio.BufferedSource;
import okio.ForwardingSource;
import okio.Okio;
import org.jspecify.annotations.Nullable;

/**
 * A response body with a size limit, which applies after decompression. Successful responses above the limit fail with
 * {@link TooLarge}; error responses are truncated. At the limit the call is cancelled: if the body were only closed,
 * OkHttp would keep reading for a tenth of a second to reuse the connection.
 */
final class BoundedResponseBody extends ResponseBody {

    /** The response is larger than the limit. */
    static final class TooLarge extends IOException {
        TooLarge(long maxBytes) {
            super("the response exceeds " + maxBytes + " bytes");
        }
    }

    /** Limit for error responses: enough for all errors of a transaction with long keys. */
    static final long MAX_ERROR_BYTES = 256 * 1024;

    private final ResponseBody body;
    private final boolean truncates;
    private final BufferedSource source;

    private BoundedResponseBody(ResponseBody body, long maxBytes, boolean truncates, Call call) {
        this.body = body;
        this.truncates = truncates;
        this.source = Okio.buffer(new ForwardingSource(body.source()) {
            private final ReadBudget budget = new ReadBudget(maxBytes);

            @Override
            public long read(Buffer sink, long bytes) throws IOException {
                if (budget.isExceeded()) {
                    return -1;
                }
                Buffer part = new Buffer();
                long read = super.read(part, bytes);
                byte[] json = part.readByteArray();
                sink.write(json);
                if (!budget.takeJson(ByteBuffer.wrap(json))) {
                    call.cancel();
                    if (!truncates) {
                        throw new TooLarge(maxBytes);
                    }
                }
                return read;
            }
        });
    }

    /**
     * @param maxBytes limit for a successful response; error responses have {@link #MAX_ERROR_BYTES}
     */
    static Response bound(Response response, long maxBytes, Call call) {
        ResponseBody body = response.body();
        if (body == null) {
            return response;
        }
        boolean isError = !response.isSuccessful();
        return response.newBuilder()
                .body(new BoundedResponseBody(body, isError ? MAX_ERROR_BYTES : maxBytes, isError, call))
                .build();
    }

    /** Whether {@link TooLarge} is among the causes of {@code failure}. */
    static boolean isTooLarge(Throwable failure) {
        return Throwables.getCausalChain(failure).stream().anyMatch(TooLarge.class::isInstance);
    }

    @Override
    public @Nullable MediaType contentType() {
        return body.contentType();
    }

    @Override
    public long contentLength() {
        return truncates ? -1 : body.contentLength();
    }

    @Override
    public BufferedSource source() {
        return source;
    }
}

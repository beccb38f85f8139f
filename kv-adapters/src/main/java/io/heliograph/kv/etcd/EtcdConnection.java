package io.heliograph.kv.etcd;

import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreTls;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import java.net.URI;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC connection to one member of an etcd cluster at a time, and its login. After an outage, the next request
 * opens a new channel to the next member, so that gRPC's own back-off of up to two minutes never delays a recovery.
 *
 * <p>Threads: any.
 */
final class EtcdConnection implements AutoCloseable {

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /** With this header, a member that has no leader fails a request at once, and ends its watches. */
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private static final ApplicationProtocolConfig HTTP_2 = new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            ApplicationProtocolNames.HTTP_2);

    private final EtcdSettings settings;
    private @Nullable Member member;
    private int nextEndpoint;
    private boolean isClosed;

    EtcdConnection(EtcdSettings settings) {
        this.settings = settings;
    }

    /**
     * Sends a transaction, and after an outage tries each other member once, unless twice the timeout has passed.
     *
     * @param request must be idempotent
     */
    TxnResponse send(TxnRequest request) throws EtcdFailure {
        Deadline deadline = Deadline.in(settings.timeout().multipliedBy(2));
        boolean mayHaveArrived = false;
        for (int attempt = 1; ; attempt++) {
            Member current = member();
            try {
                return current.send(request);
            } catch (EtcdFailure e) {
                if (e.kind() != EtcdFailure.Kind.OUTAGE) {
                    throw e;
                }
                leave(current);
                mayHaveArrived |= e.mayHaveArrived();
                if (attempt >= settings.endpoints().size() || deadline.hasPassed()) {
                    throw new EtcdFailure(e.kind(), String.valueOf(e.getMessage()), mayHaveArrived);
                }
            }
        }
    }

    /** The channel of the last request, with its token. Its calls end when this connection moves to another member. */
    Channel channel() throws EtcdFailure {
        return member().withHeaders();
    }

    private synchronized Member member() throws EtcdFailure {
        if (isClosed) {
            throw new EtcdFailure(EtcdFailure.Kind.OUTAGE, "the store is closed", false);
        }
        if (member == null) {
            member = new Member(settings.endpoints().get(nextEndpoint));
            nextEndpoint = (nextEndpoint + 1) % settings.endpoints().size();
        }
        return member;
    }

    private synchronized void leave(Member failed) {
        failed.channel.shutdownNow();
        if (failed.equals(member)) {
            member = null;
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (member != null) {
            leave(member);
        }
    }

    private final class Member {

        private final String endpoint;
        private final ManagedChannel channel;

        /** Null before the login; empty if none is needed. */
        private volatile @Nullable String token;

        Member(String endpoint) {
            this.endpoint = endpoint;
            URI url = EtcdSettings.parse(endpoint);
            NettyChannelBuilder builder = NettyChannelBuilder.forTarget("dns:///" + url.getAuthority())
                    .proxyDetector(target -> null)
                    .disableRetry()
                    .disableServiceConfigLookUp()
                    .maxInboundMessageSize((int) Math.min(Integer.MAX_VALUE, StoreAdapter.MAX_READ_BYTES));
            StoreTls tls = settings.tls();
            if (!settings.isTls()) {
                builder.usePlaintext();
            } else if (tls != null) {
                builder.sslContext(new JdkSslContext(
                        tls.context(),
                        true,
                        null,
                        IdentityCipherSuiteFilter.INSTANCE,
                        HTTP_2,
                        ClientAuth.NONE,
                        null,
                        false));
            }
            this.channel = builder.build();
        }

        TxnResponse send(TxnRequest request) throws EtcdFailure {
            try {
                return sendOnce(request);
            } catch (EtcdFailure e) {
                if (e.kind() != EtcdFailure.Kind.STALE_TOKEN) {
                    throw e;
                } else if (settings.user() == null) {
                    throw new EtcdFailure(
                            EtcdFailure.Kind.LOGIN, endpoint + " requires a login: set user and password-file", false);
                }
                token = null;
                return sendOnce(request);
            }
        }

        private TxnResponse sendOnce(TxnRequest request) throws EtcdFailure {
            if (token == null) {
                token = logIn();
            }
            AtomicBoolean isSent = new AtomicBoolean();
            try {
                return ClientCalls.blockingUnaryCall(
                        withHeaders(),
                        BoundedResponses.TXN,
                        options().withStreamTracerFactory(onSend(isSent)),
                        request);
            } catch (StatusRuntimeException e) {
                throw EtcdFailure.of(endpoint, e.getStatus(), isSent.get());
            }
        }

        private String logIn() throws EtcdFailure {
            String user = settings.user();
            String password = settings.password();
            if (user == null || password == null) {
                return "";
            }
            AuthenticateRequest login = AuthenticateRequest.newBuilder()
                    .setName(user)
                    .setPassword(password)
                    .build();
            try {
                return ClientCalls.blockingUnaryCall(channel, BoundedResponses.AUTHENTICATE, options(), login)
                        .getToken();
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION) {
                    return ""; // authentication is not enabled yet
                }
                throw EtcdFailure.of(endpoint, e.getStatus(), false);
            }
        }

        private CallOptions options() {
            return CallOptions.DEFAULT.withDeadlineAfter(settings.timeout().toNanos(), TimeUnit.NANOSECONDS);
        }

        Channel withHeaders() {
            Metadata headers = new Metadata();
            headers.put(REQUIRE_LEADER, "true");
            String current = token;
            if (current != null && !current.isEmpty()) {
                headers.put(TOKEN, current);
            }
            return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
        }
    }

    /** A call that fails before its headers are written has certainly changed nothing. */
    private static ClientStreamTracer.Factory onSend(AtomicBoolean isSent) {
        return new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                return new ClientStreamTracer() {
                    @Override
                    public void outboundHeaders() {
                        isSent.set(true);
                    }

                    @Override
                    public void outboundMessage(int sequenceNumber) {
                        isSent.set(true);
                    }
                };
            }
        };
    }
}

package io.heliograph.raft.net;

import io.heliograph.net.HostPort;
import io.heliograph.raft.TlsFiles;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mutual TLS (1.3 or 1.2) between nodes. The connecting side also checks that the certificate is valid for the host.
 * TLS handshakes have their own threads, so that a flood of them does not delay messages between members. New
 * connections use renewed files within two seconds.
 */
final class PeerTls {

    private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);

    private static final String[] VERSIONS = {"TLSv1.3", "TLSv1.2"};
    private static final int THREADS = 2;

    /** Practically disables session resumption, so that each connection verifies the certificates. */
    private static final int SESSION_SECONDS = 1;

    /** Time to flush the last message when a connection closes. */
    private static final long CLOSE_MILLIS = 500;

    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Contexts(SslContext connecting, SslContext accepting) {

        static Contexts of(TlsMaterial material) throws IOException {
            X509Certificate[] chain = material.chain.toArray(new X509Certificate[0]);
            X509Certificate[] caCertificates = material.caCertificates.toArray(new X509Certificate[0]);
            return new Contexts(
                    SslContextBuilder.forClient()
                            .sslProvider(SslProvider.JDK)
                            .keyManager(material.key, chain)
                            .trustManager(caCertificates)
                            .endpointIdentificationAlgorithm("HTTPS")
                            .protocols(VERSIONS)
                            .sessionTimeout(SESSION_SECONDS)
                            .build(),
                    SslContextBuilder.forServer(material.key, chain)
                            .sslProvider(SslProvider.JDK)
                            .trustManager(caCertificates)
                            .clientAuth(ClientAuth.REQUIRE)
                            .protocols(VERSIONS)
                            .sessionTimeout(SESSION_SECONDS)
                            .build());
        }
    }

    private final TlsFiles files;
    private final ThreadPoolExecutor threads;
    private final AtomicLong checkedNanos = new AtomicLong(System.nanoTime());
    /** Guarded by this. */
    private final ChangedFiles changes;
    /** The last logged error; empty while the files are usable. Guarded by this. */
    private String problem = "";

    private volatile Contexts contexts;

    /**
     * @throws TlsFilesException if a file is not usable
     */
    PeerTls(TlsFiles files) throws IOException {
        this.files = files;
        changes = new ChangedFiles(files.certificate(), files.key(), files.ca());
        contexts = Contexts.of(TlsMaterial.read(files, Instant.now()));
        threads = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("raft-tls", true));
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns the current contexts; starts a check for renewed files in the background. */
    private Contexts current() {
        long last = checkedNanos.get();
        long now = System.nanoTime();
        if (now - last > CHECK_NANOS && checkedNanos.compareAndSet(last, now)) {
            threads.execute(this::renew);
        }
        return contexts;
    }

    private synchronized void renew() {
        // changed permissions or the start of validity can fix a problem without a new modification time
        if (!changes.haveChanged() && problem.isEmpty()) {
            return;
        }
        try {
            contexts = Contexts.of(TlsMaterial.read(files, Instant.now()));
            problem = "";
            LOG.info("Renewed certificate {}: new connections between nodes use it", files.certificate());
        } catch (IOException e) {
            String now = String.valueOf(e.getMessage());
            if (!now.equals(problem)) {
                LOG.error("Certificate not renewed, keeping the old one: {}", now);
            }
            problem = now;
        }
    }

    /** Creates the handler for a connection to this address. */
    SslHandler connecting(ByteBufAllocator buffers, HostPort address) {
        return withoutTimeout(current().connecting.newHandler(buffers, address.host(), address.port(), threads));
    }

    /** Creates the handler for an accepted connection. */
    SslHandler accepting(ByteBufAllocator buffers) {
        return withoutTimeout(current().accepting.newHandler(buffers, threads));
    }

    /** {@link Handshake} has a timeout that includes the TLS handshake. */
    private static SslHandler withoutTimeout(SslHandler handler) {
        handler.setHandshakeTimeoutMillis(0);
        handler.setCloseNotifyFlushTimeoutMillis(CLOSE_MILLIS);
        return handler;
    }

    SslContext acceptingContext() {
        return contexts.accepting;
    }

    /** Returns the peer's certificate, or null if it sent none. */
    static @Nullable X509Certificate certificate(@Nullable SslHandler handler) {
        try {
            return handler != null
                            && handler.engine().getSession().getPeerCertificates()[0]
                                    instanceof X509Certificate certificate
                    ? certificate
                    : null;
        } catch (SSLPeerUnverifiedException e) {
            return null;
        }
    }
}

package io.heliograph.daemon.http.server;

import io.heliograph.core.config.Configuration.HttpTls;
import io.heliograph.raft.net.ChangedFiles;
import io.heliograph.raft.net.TlsContext;
import io.heliograph.raft.net.TlsFilesException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.component.AbstractLifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** TLS 1.2 and 1.3 for the HTTP server. New connections use a renewed certificate within two seconds. */
final class HttpsConnector extends AbstractLifeCycle {

    private static final Logger LOG = LoggerFactory.getLogger(HttpsConnector.class);
    private static final long CHECK_SECONDS = 1;

    private final HttpTls files;
    private final SslContextFactory.Server factory;
    private final Scheduler scheduler;
    private final ChangedFiles changes;
    /** The error that was logged last; empty while the files are usable. */
    private String problem = "";

    private HttpsConnector(HttpTls files, SslContextFactory.Server factory, Scheduler scheduler) {
        this.files = files;
        this.factory = factory;
        this.scheduler = scheduler;
        this.changes = new ChangedFiles(files.certificate(), files.key(), files.clientCa());
    }

    /**
     * @throws IOException when the certificate cannot be used; the message is one line
     */
    static ServerConnector connector(Server server, HttpTls files, HttpConfiguration http) throws IOException {
        SslContextFactory.Server factory = new SslContextFactory.Server();
        factory.setIncludeProtocols("TLSv1.2", "TLSv1.3");
        // disable the SNI check: clients may connect by IP address or load balancer name
        http.addCustomizer(new SecureRequestCustomizer(false));
        factory.setWantClientAuth(files.clientCa() != null);
        try {
            factory.setSslContext(context(files));
        } catch (TlsFilesException e) {
            throw new IOException("http.tls: " + e.getMessage(), e);
        }
        ServerConnector connector = new ServerConnector(
                server, 1, 1, new SslConnectionFactory(factory, "http/1.1"), new HttpConnectionFactory(http));
        connector.addBean(new HttpsConnector(files, factory, connector.getScheduler()));
        return connector;
    }

    private static SSLContext context(HttpTls files) throws TlsFilesException {
        return TlsContext.server(
                files.certificate(),
                files.key(),
                Optional.ofNullable(files.clientCa()),
                InstantSource.system().instant());
    }

    @Override
    protected void doStart() {
        scheduler.schedule(this::check, CHECK_SECONDS, TimeUnit.SECONDS);
    }

    private void check() {
        if (!isRunning()) {
            return;
        }
        // after an error, try every time: changed permissions or a certificate that becomes valid do not change the
        // files
        if (changes.haveChanged() || !problem.isEmpty()) {
            reload();
        }
        scheduler.schedule(this::check, CHECK_SECONDS, TimeUnit.SECONDS);
    }

    private void reload() {
        try {
            SSLContext context = context(files);
            factory.reload(same -> same.setSslContext(context));
            problem = "";
            LOG.info("HTTP certificate reloaded: {}", files.certificate());
        } catch (Exception e) {
            String message = String.valueOf(e.getMessage());
            if (!message.equals(problem)) {
                LOG.error("HTTP certificate not reloaded, the previous one stays in use: {}", message);
            }
            problem = message;
        }
    }
}

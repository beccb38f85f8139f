package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A ZooKeeper server: standalone, or part of an ensemble. */
public final class ZooKeeperServer extends RealServer {
    private static final String IMAGE = "zookeeper:3.9";
    private static final int CONTAINER_PORT = 2181;
    private static final int PROBE_MILLIS = 2_000;

    private final int port;
    private final int securePort;

    private ZooKeeperServer(ServerHost host, int port, int securePort) {
        super("zookeeper", host);
        this.port = port;
        this.securePort = securePort;
    }

    /** Starts a standalone server and waits until it responds. */
    public static ZooKeeperServer start() {
        return start(FreePorts.next());
    }

    /**
     * Starts a server that requires SASL. It reads its users at each start.
     *
     * @param users a JAAS file, see {@link #writeUser}
     */
    public static ZooKeeperServer startWithSasl(Path users) {
        String classpath = ServerBinaries.zookeeperClasspath().orElseThrow(() -> ServerBinaries.missing("zookeeper"));
        int port = FreePorts.next();
        ServerHost host = process(
                classpath, users, directory -> standalone(directory, port) + "sessionRequireClientSASLAuth=true\n");
        ZooKeeperServer server = new ZooKeeperServer(host, port, 0);
        server.startAndWait();
        return server;
    }

    /** Writes a JAAS file with the SASL user {@code helio}. */
    public static Path writeUser(Path file, String password) {
        try {
            return Files.writeString(
                    file,
                    "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_helio=\"%s\"; };"
                            .formatted(password));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    /** Starts a server without data at the address of this one, which must be stopped. */
    public ZooKeeperServer startEmptyInstead() {
        return start(port);
    }

    private static ZooKeeperServer start(int port) {
        Optional<String> classpath = ServerBinaries.zookeeperClasspath();
        ServerHost host = classpath.isPresent()
                ? process(classpath.get(), directory -> standalone(directory, port))
                : container(port);
        ZooKeeperServer server = new ZooKeeperServer(host, port, 0);
        server.startAndWait();
        return server;
    }

    /**
     * Starts an ensemble and waits until each server responds. The servers run as processes, never in containers,
     * because they must reach each other.
     */
    public static List<ZooKeeperServer> ensemble(int size) {
        String classpath = ServerBinaries.zookeeperClasspath().orElseThrow(() -> ServerBinaries.missing("zookeeper"));
        StringBuilder members = new StringBuilder("initLimit=20\nsyncLimit=10\n");
        for (int id = 1; id <= size; id++) {
            members.append("server.%d=127.0.0.1:%d:%d%n".formatted(id, FreePorts.next(), FreePorts.next()));
        }
        List<ZooKeeperServer> servers = new ArrayList<>();
        for (int id = 1; id <= size; id++) {
            int port = FreePorts.next();
            String number = Integer.toString(id);
            ServerHost host = process(classpath, directory -> {
                Path data = Files.createDirectories(directory.resolve("data"));
                Files.writeString(data.resolve("myid"), number);
                return standalone(directory, port) + members;
            });
            servers.add(new ZooKeeperServer(host, port, 0));
        }
        // they can only elect a leader together
        servers.forEach(RealServer::launch);
        servers.forEach(RealServer::awaitReady);
        return servers;
    }

    /**
     * Starts a server that also accepts TLS connections with client certificates. It runs from the class path of the
     * tests, because Debian's package lacks libraries for TLS. It accepts the SASL login {@code helio:s3cret}.
     *
     * @param identity file with certificate and key; {@code ca.pem} must be in the same directory
     */
    public static ZooKeeperServer startWithTls(Path identity) {
        int port = FreePorts.next();
        int securePort = FreePorts.next();
        String tls = """
                secureClientPort=%d
                secureClientPortAddress=127.0.0.1
                serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
                ssl.keyStore.location=%s
                ssl.keyStore.type=PEM
                ssl.trustStore.location=%s
                ssl.trustStore.type=PEM
                """.formatted(securePort, identity, identity.resolveSibling("ca.pem"));
        ServerHost host = process(
                System.getProperty("java.class.path"),
                writeUser(identity.resolveSibling("jaas.conf"), "s3cret"),
                directory -> standalone(directory, port) + tls);
        ZooKeeperServer server = new ZooKeeperServer(host, port, securePort);
        server.startAndWait();
        return server;
    }

    private static ServerHost process(String classpath, Configurer configurer) {
        return process(classpath, null, configurer);
    }

    private static ServerHost process(String classpath, @Nullable Path saslUsers, Configurer configurer) {
        TestDirectory directory = TestDirectory.create("zookeeper");
        Path config = directory.path().resolve("zoo.cfg");
        try {
            Files.writeString(config, configurer.config(directory.path()));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + config, e);
        }
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dzookeeper.preAllocSize=1024",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                classpath,
                ServerBinaries.zookeeperMain(),
                config.toString()));
        if (saslUsers != null) {
            command.addAll(
                    1,
                    List.of(
                            "-Djava.security.auth.login.config=" + saslUsers,
                            "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                            "-Dzookeeper.fips-mode=false"));
        }
        return new ProcessHost(directory, command);
    }

    private interface Configurer {
        String config(Path directory) throws IOException;
    }

    private static String standalone(Path directory, int port) {
        return """
                dataDir=%s
                clientPort=%d
                clientPortAddress=127.0.0.1
                tickTime=500
                minSessionTimeout=500
                maxSessionTimeout=60000
                maxClientCnxns=0
                admin.enableServer=false
                4lw.commands.whitelist=srvr
                """.formatted(directory.resolve("data"), port);
    }

    private static ServerHost container(int port) {
        Map<String, String> environment = Map.of(
                "ZOO_4LW_COMMANDS_WHITELIST", "srvr",
                "ZOO_ADMINSERVER_ENABLED", "false",
                "ZOO_TICK_TIME", "500",
                "ZOO_MAX_CLIENT_CNXNS", "0",
                "ZOO_CFG_EXTRA", "minSessionTimeout=500 maxSessionTimeout=60000");
        return new ContainerHost("zookeeper", IMAGE, port, CONTAINER_PORT, environment);
    }

    /** Address for clients. */
    public String connectString() {
        return "127.0.0.1:" + port;
    }

    /** Address for clients with TLS, which need a host name. */
    public String secureConnectString() {
        return "localhost:" + securePort;
    }

    @Override
    boolean isReady() throws IOException {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(PROBE_MILLIS);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), PROBE_MILLIS);
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).contains("Mode:");
        }
    }
}

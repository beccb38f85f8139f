package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.awaitility.Awaitility;

/**
 * kube-apiserver and etcd on loopback. They validate, authorize and store objects; without controllers and a kubelet,
 * no pod runs.
 */
public final class KubernetesApiServer implements AutoCloseable {
    /** The addresses of Services. */
    public static final String SERVICE_RANGE = "10.96.0.0/16";

    private final Certificates certificates = new Certificates();
    private final List<ProcessHost> processes = new ArrayList<>();
    private final String token = UUID.randomUUID().toString();
    private final List<String> commandPrefix;
    private final Path bin;
    private final Path tls;
    private final String url;
    private final ProcessHost apiServer;

    private KubernetesApiServer(List<String> commandPrefix, Path bin) throws IOException {
        this.commandPrefix = commandPrefix;
        this.bin = bin;
        tls = certificates.issue("kubernetes", "127.0.0.1,kubernetes.test");
        Path tokens = Files.writeString(tls.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
        String etcd = "http://" + FreePorts.nextAddress();
        int port = FreePorts.next();
        url = "https://127.0.0.1:" + port;
        launch(
                bin.resolve("etcd"),
                "--listen-client-urls=" + etcd,
                "--advertise-client-urls=" + etcd,
                "--listen-peer-urls=http://" + FreePorts.nextAddress(),
                "--unsafe-no-fsync");
        apiServer = launch(
                bin.resolve("kube-apiserver"),
                "--etcd-servers=" + etcd,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none", // the others reject a loopback address
                "--secure-port=" + port,
                "--tls-cert-file=" + tls.resolve("node.pem"),
                "--tls-private-key-file=" + tls.resolve("node.key"),
                "--token-auth-file=" + tokens,
                "--authorization-mode=RBAC",
                "--service-account-issuer=https://127.0.0.1",
                "--service-account-key-file=" + tls.resolve("node.pem"),
                "--service-account-signing-key-file=" + tls.resolve("node.key"),
                "--disable-admission-plugins=ServiceAccount", // no controller creates the default account
                "--service-cluster-ip-range=" + SERVICE_RANGE);
    }

    /** Starts both servers, and waits until the API is ready. Skips or fails the test if they are not installed. */
    public static KubernetesApiServer start() throws IOException {
        return start(List.of());
    }

    /**
     * As {@link #start()}.
     *
     * @param commandPrefix put before the command lines of the servers and of kubectl, for example to enter a network
     *     namespace
     */
    public static KubernetesApiServer start(List<String> commandPrefix) throws IOException {
        KubernetesApiServer server = new KubernetesApiServer(
                commandPrefix, ServerBinaries.kubernetesBin().orElseThrow(() -> ServerBinaries.missing("kubernetes")));
        try {
            server.awaitReady();
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
        return server;
    }

    /** Waits until the API is ready. */
    public void awaitReady() {
        Awaitility.await("kube-apiserver")
                .atMost(Patience.seconds(120))
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(() -> kubectl("get", "--raw=/readyz").equals("ok"));
    }

    private ProcessHost launch(Path program, String... options) {
        List<String> command = new ArrayList<>(commandPrefix);
        command.add(program.toString());
        command.addAll(List.of(options));
        ProcessHost process =
                new ProcessHost(TestDirectory.create(program.getFileName().toString()), command);
        processes.add(process);
        process.start();
        return process;
    }

    /** The API server, to kill, start or pause it. */
    public ProcessHost process() {
        return apiServer;
    }

    public String url() {
        return url;
    }

    /**
     * Runs kubectl as the cluster's administrator.
     *
     * @return standard output and standard error
     * @throws IllegalStateException with the last lines of the output, if the exit code is not 0
     */
    public String kubectl(String... arguments) {
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of(
                bin.resolve("kubectl").toString(),
                "--kubeconfig=/dev/null", // never the developer's cluster
                "--cache-dir=" + tls.resolve("cache"),
                "--server=" + url,
                "--certificate-authority=" + tls.resolve("ca.pem"),
                "--token=" + token));
        command.addAll(List.of(arguments));
        return Commands.run(command);
    }

    /**
     * Creates a namespace with the shipped Role and service account.
     *
     * @return a directory with the files {@code token} and {@code ca.crt}, as in a pod of that account, and a
     *     {@code kubeconfig} with both
     */
    public Path prepareStore(String namespace) throws IOException {
        kubectl("create", "namespace", namespace);
        kubectl(
                "--namespace=" + namespace,
                "apply",
                "--filename=" + Documentation.file("deploy/kubernetes/store/role.yaml"));
        return writeLogin(
                namespace,
                kubectl("--namespace=" + namespace, "create", "token", "heliograph-store")
                        .strip());
    }

    private Path writeLogin(String name, String bearerToken) throws IOException {
        Path directory = Files.createDirectories(tls.resolve("login-" + name));
        Files.writeString(directory.resolve("token"), bearerToken);
        Files.copy(tls.resolve("ca.pem"), directory.resolve("ca.crt"));
        Files.writeString(directory.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                current-context: test
                clusters: [{ name: test, cluster: { server: "%s", certificate-authority: ca.crt } }]
                users: [{ name: test, user: { token: "%s" } }]
                contexts: [{ name: test, context: { cluster: test, user: test } }]
                """.formatted(url, bearerToken));
        return directory;
    }

    /**
     * Starts kube-proxy, which changes the packet filter: only for a server in a network namespace.
     *
     * @param address of the namespace, not a loopback address
     */
    public void startProxy(String address) throws IOException {
        if (commandPrefix.isEmpty()) {
            throw new IllegalStateException("kube-proxy needs a network namespace");
        }
        Path login = writeLogin("kube-proxy", token);
        Path node = Files.writeString(
                login.resolve("node.yaml"),
                "{ apiVersion: v1, kind: Node, metadata: { name: worker }, status: { addresses: [{ type: InternalIP, address: %s }] } }"
                        .formatted(address));
        kubectl("create", "--filename=" + node);
        launch(
                ServerBinaries.kubeProxy().orElseThrow(() -> ServerBinaries.missing("kube-proxy")),
                "--kubeconfig=" + login.resolve("kubeconfig"),
                "--hostname-override=worker",
                "--proxy-mode=nftables",
                "--oom-score-adj=0",
                "--conntrack-max-per-core=0", // these three would change the whole machine
                "--conntrack-tcp-timeout-established=0",
                "--conntrack-tcp-timeout-close-wait=0");
    }

    @Override
    public void close() {
        processes.forEach(ProcessHost::close);
        certificates.close();
    }
}

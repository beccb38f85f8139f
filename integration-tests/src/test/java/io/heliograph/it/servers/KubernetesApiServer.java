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

/** kube-apiserver and etcd on loopback. They validate, admit and store objects; without controllers and a kubelet, no pod runs. */
public final class KubernetesApiServer implements AutoCloseable {

    private final Certificates certificates = new Certificates();
    private final List<ProcessHost> processes = new ArrayList<>();
    private final List<String> kubectl;

    private KubernetesApiServer(Path bin) throws IOException {
        Path tls = certificates.issue("kubernetes", "127.0.0.1");
        String token = UUID.randomUUID().toString();
        Path tokens = Files.writeString(tls.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
        String etcd = "http://" + FreePorts.nextAddress();
        int port = FreePorts.next();
        launch(
                bin.resolve("etcd"),
                "--listen-client-urls=" + etcd,
                "--advertise-client-urls=" + etcd,
                "--listen-peer-urls=http://" + FreePorts.nextAddress(),
                "--unsafe-no-fsync");
        launch(
                bin.resolve("kube-apiserver"),
                "--etcd-servers=" + etcd,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none", // the others reject a loopback address
                "--secure-port=" + port,
                "--tls-cert-file=" + tls.resolve("node.pem"),
                "--tls-private-key-file=" + tls.resolve("node.key"),
                "--token-auth-file=" + tokens,
                "--service-account-issuer=https://127.0.0.1",
                "--service-account-key-file=" + tls.resolve("node.pem"),
                "--service-account-signing-key-file=" + tls.resolve("node.key"),
                "--disable-admission-plugins=ServiceAccount", // no controller creates the default account
                "--service-cluster-ip-range=10.96.0.0/24");
        kubectl = List.of(
                bin.resolve("kubectl").toString(),
                "--kubeconfig=/dev/null", // never the developer's cluster
                "--cache-dir=" + tls.resolve("cache"),
                "--server=https://127.0.0.1:" + port,
                "--certificate-authority=" + tls.resolve("ca.pem"),
                "--token=" + token);
    }

    /** Starts both servers, and waits until the API is ready. Skips or fails the test if they are not installed. */
    public static KubernetesApiServer start() throws IOException {
        KubernetesApiServer server = new KubernetesApiServer(
                ServerBinaries.kubernetesBin().orElseThrow(() -> ServerBinaries.missing("kubernetes")));
        try {
            Awaitility.await("kube-apiserver")
                    .atMost(Patience.seconds(60))
                    .pollInterval(Duration.ofMillis(500))
                    .ignoreExceptionsInstanceOf(IllegalStateException.class)
                    .until(() -> server.kubectl("get", "--raw=/readyz").equals("ok"));
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
        return server;
    }

    private void launch(Path program, String... options) {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(options));
        ProcessHost process =
                new ProcessHost(TestDirectory.create(program.getFileName().toString()), command);
        processes.add(process);
        process.start();
    }

    /**
     * Runs kubectl as the cluster's administrator.
     *
     * @return standard output and standard error
     * @throws IllegalStateException with the last lines of the output, if the exit code is not 0
     */
    public String kubectl(String... arguments) {
        List<String> command = new ArrayList<>(kubectl);
        command.addAll(List.of(arguments));
        return Commands.run(command);
    }

    @Override
    public void close() {
        processes.forEach(ProcessHost::close);
        certificates.close();
    }
}

package io.heliograph.it.traffic;

import io.heliograph.it.servers.CoreDns;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.EtcdServer;
import io.heliograph.it.servers.HaProxy;
import io.heliograph.it.servers.HaProxyGuide;
import io.heliograph.it.servers.KubernetesApiServer;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * Sets up the ways to reach a master in one data centre, with the configurations in the guides. All listen on its
 * loopback interface.
 */
final class Recipes {
    static final String PROXY_FOR_WRITES = "127.0.0.1:3316";
    static final String PROXY_FOR_READS = "127.0.0.1:3317";
    static final String DNS_NAME = "orders.db.example:3306";

    private static final String NAMESPACE = "databases";

    private final DataCentre centre;
    private final List<AutoCloseable> parts;
    private final KubernetesApiServer kubernetes;
    private final List<String> stores = new ArrayList<>();

    /**
     * Starts etcd, CoreDNS, the API server and kube-proxy.
     *
     * @param parts gets what must be closed
     */
    Recipes(DataCentre centre, List<AutoCloseable> parts) throws IOException {
        this.centre = centre;
        this.parts = parts;
        EtcdServer etcd = EtcdServer.startAt(centre.inside(), DataCentre.host(centre.number()));
        parts.add(etcd);
        parts.add(new CoreDns(
                centre.inside(),
                Documentation.block(PooledClient.GUIDE, "Corefile").replace("http://127.0.0.1:2379", etcd.url())));
        addStore(Documentation.block(PooledClient.GUIDE, "heliograph.yaml")
                .replace("http://127.0.0.1:2379", etcd.url()));

        kubernetes = KubernetesApiServer.start(centre.inside());
        parts.add(kubernetes);
        kubernetes.startProxy(DataCentre.host(centre.number()));
        addStore(Documentation.block("docs/how-to/stores/kubernetes.md", "heliograph.yaml")
                .replace("https://10.0.1.9:6443", kubernetes.url())
                .replace(
                        "/etc/heliograph/kubernetes",
                        kubernetes.prepareStore(NAMESPACE).toString()));
    }

    private void addStore(String section) {
        stores.add(section.substring(section.indexOf('\n') + 1).indent(-2));
    }

    /** Items for the list of stores of this data centre's node, as YAML. */
    String stores() {
        return String.join("", stores);
    }

    /** Waits until the node has created the Service, and returns its address. */
    String serviceAddress() {
        return Awaitility.await("the Service")
                .atMost(Patience.seconds(60))
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(
                        () -> kubernetes.kubectl(
                                "--namespace=" + NAMESPACE,
                                "get",
                                "service/orders-master",
                                "--output=jsonpath={.spec.clusterIP}:{.spec.ports[0].port}"),
                        address -> !address.isEmpty());
    }

    /**
     * Starts HAProxy without Consul, with a port for reads.
     *
     * @param cli the directory of that name from {@code heliograph init}
     */
    void startProxy(Path cli) throws IOException {
        String recipe = HaProxyGuide.withoutConsulWithReads()
                .replace("127.0.0.1:3306", PROXY_FOR_WRITES)
                .replace("127.0.0.1:3307", PROXY_FOR_READS);
        parts.add(startHaProxy(centre, cli, recipe));
    }

    private static HaProxy startHaProxy(DataCentre centre, Path cli, String recipe) throws IOException {
        String configuration = recipe.lines()
                // the guide has two servers
                .map(line -> line.contains("10.0.0.2:")
                        ? line + "\n" + line.replace("10.0.0.2", "10.0.0.3").replace("db2", "db3")
                        : line)
                .collect(Collectors.joining("\n", "", "\n"))
                .replaceAll("10\\.0\\.0\\.(\\d)|10\\.0\\.(\\d)\\.5", "10.77.$1$2.2")
                .replace("/etc/haproxy/heliograph-ca.pem", cli.resolve("ca.pem").toString());
        return HaProxy.start(
                centre.inside(),
                configuration,
                Map.of(
                        "HELIOGRAPH_TOKEN",
                        Files.readString(cli.resolve("read.token")).strip()));
    }
}

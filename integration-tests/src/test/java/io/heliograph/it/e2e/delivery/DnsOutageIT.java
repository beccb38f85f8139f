package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.GroupBuilder;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.TcpRelay;
import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.Commands;
import io.heliograph.it.servers.EtcdServer;
import io.heliograph.it.servers.KubernetesApiServer;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every kind of store has a host name. A hosts file stands for DNS, and a pipe in its place blocks every lookup. */
@Tag("standalone")
@Tag("stores")
class DnsOutageIT {

    private static final Duration SOON = Patience.seconds(30);
    private static final List<String> STORES = List.of("consul", "zk", "maria", "pg", "etcd", "kubernetes");

    @TempDir
    private Path directory;

    @Test
    void when_dns_hangs_then_every_store_reconnects_and_names_are_still_verified() throws IOException {
        Path hosts = Files.writeString(
                directory.resolve("hosts"),
                "127.0.0.1 localhost misnamed.test " + String.join(".test ", STORES) + ".test\n");
        int etcdPort = FreePorts.next();
        try (Certificates ca = new Certificates();
                EtcdServer etcd = EtcdServer.startWithTls(etcdPort, ca.issue("etcd", "etcd.test,127.0.0.1"));
                KubernetesApiServer kubernetes = KubernetesApiServer.start();
                TcpRelay toEtcd = TcpRelay.start(0, etcdPort);
                TcpRelay toKubernetes =
                        TcpRelay.start(0, URI.create(kubernetes.url()).getPort())) {
            Path client = ca.issue("client", "127.0.0.1");
            Map<String, Object> services = Map.of(
                    "name", "kubernetes",
                    "type", "kubernetes",
                    "namespace", "databases",
                    "url", "https://kubernetes.test:" + toKubernetes.port(),
                    "service-account", kubernetes.prepareStore("databases").toString());
            try (NodeWithAllStores all = NodeWithAllStores.start(
                    DnsOutageIT::useName,
                    group -> withHosts(group, hosts)
                            .storeFor("dc1", etcdStore("etcd", toEtcd, client))
                            .storeFor("dc1", etcdStore("misnamed", toEtcd, client))
                            .storeFor("dc1", services))) {
                HeliographNode node = all.node();
                node.publish("shop", "192.0.2.1:3306").orThrow();
                awaitStores(node, true);

                Path pipe = directory.resolve("pipe");
                Commands.run(List.of("mkfifo", pipe.toString()));
                Files.move(pipe, hosts, StandardCopyOption.ATOMIC_MOVE);
                List<TcpRelay> relays = new ArrayList<>(List.of(toEtcd, toKubernetes));
                all.stores().keySet().forEach(name -> relays.add(all.relay(name)));
                relays.forEach(TcpRelay::cut);
                node.publish("shop", "192.0.2.2:3306").orThrow();
                awaitStores(node, false);
                await().atMost(SOON)
                        .untilAsserted(() -> assertThat(
                                        node.get("/v1/status").orThrow().findValuesAsText("name"))
                                .contains("dns-failure"));
                relays.forEach(TcpRelay::heal);

                awaitStores(node, true);
                assertThat(etcd.get("/etcd/mysql/master/shop")).contains("192.0.2.2:3306");
                assertThat(etcd.list("/misnamed/")).isEmpty();
            }
        }
    }

    private static void useName(String name, Map<String, Object> store) {
        store.replaceAll((key, value) -> key.equals("url") || key.equals("connect")
                ? value.toString().replace("127.0.0.1", name + ".test")
                : value);
    }

    private static GroupBuilder withHosts(GroupBuilder group, Path hosts) {
        return group.environment(Map.of("HELIOGRAPH_JAVA_OPTS", "-Djdk.net.hosts.file=" + hosts));
    }

    private static Map<String, Object> etcdStore(String name, TcpRelay relay, Path client) {
        Map<String, String> tls = Map.of(
                "ca", client.resolve("ca.pem").toString(),
                "certificate", client.resolve("node.pem").toString(),
                "key", client.resolve("node.key").toString());
        List<String> endpoints = List.of("https://" + name + ".test:" + relay.port());
        return Map.of("name", name, "type", "etcd", "endpoints", endpoints, "prefix", "/" + name + "/", "tls", tls);
    }

    private static void awaitStores(HeliographNode node, boolean isCurrent) {
        for (String name : STORES) {
            await(name).atMost(SOON).untilAsserted(() -> {
                JsonNode store = node.store(name);
                assertThat(store.path("state").asText()).as(store.toString()).isEqualTo(isCurrent ? "up" : "down");
                assertThat(store.path("pending").asInt() == 0).isEqualTo(isCurrent);
            });
        }
    }
}

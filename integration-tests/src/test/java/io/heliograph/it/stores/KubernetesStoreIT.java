package io.heliograph.it.stores;

import static io.heliograph.it.stores.ServerStoreContract.RECOVERY;
import static io.heliograph.it.stores.ServerStoreContract.TIMEOUT;
import static io.heliograph.it.stores.ServerStoreContract.UNCONFIRMED;
import static io.heliograph.it.stores.StoreAdapterContract.CURRENT;
import static io.heliograph.it.stores.StoreAdapterContract.DELIVERED;
import static io.heliograph.it.stores.StoreAdapterContract.LONG_TIMEOUT;
import static io.heliograph.it.stores.StoreAdapterContract.OWNER;
import static io.heliograph.it.stores.WriteSets.cluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.daemon.HeliographGroup;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.servers.KubernetesApiServer;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.kubernetes.KubernetesSettings;
import io.heliograph.kv.kubernetes.KubernetesStoreAdapter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The Kubernetes store against a real API server, with the shipped Role. Each test has a namespace of its own. */
@Tag("standalone")
@Tag("stores")
class KubernetesStoreIT {
    private static final String HEAD = "mysql/master/orders";
    private static final String SERVICE = "service/orders-master";
    private static final String SLICE = "endpointslice/orders-master";

    @AutoClose
    private static KubernetesApiServer server;

    private static int tests;

    private final List<StoreAdapter> opened = new ArrayList<>();
    private String namespace;
    private Path login;
    private StoreAdapter store;

    @BeforeAll
    static void start() throws IOException {
        server = KubernetesApiServer.start();
    }

    @BeforeEach
    void openStore() throws IOException {
        namespace = "test" + ++tests;
        login = server.prepareStore(namespace);
        store = open(OWNER, LONG_TIMEOUT);
    }

    @AfterEach
    void closeStores() {
        opened.forEach(StoreAdapter::close);
    }

    private StoreAdapter open(Owner owner, Duration timeout) throws IOException {
        KubernetesSettings.Login account = new KubernetesSettings.ServiceAccount(server.url(), login);
        StoreAdapter adapter = KubernetesStoreAdapter.open(
                new KubernetesSettings("test", owner, account, namespace, 3306, false, timeout));
        opened.add(adapter);
        return adapter;
    }

    private String kubectl(String... arguments) {
        return server.kubectl(Stream.concat(Stream.of("--namespace=" + namespace), Stream.of(arguments))
                .toArray(String[]::new));
    }

    private String get(String object, String fields) {
        return kubectl("get", object, "--ignore-not-found", "--output=jsonpath=" + fields)
                .strip();
    }

    /** The addresses and ports of the EndpointSlice; empty for none. */
    private String endpoints() {
        return get(SLICE, "{.endpoints[*].addresses[*]} {.ports[*].port}");
    }

    private static StoreResult deliver(StoreAdapter adapter, WriteSet set) {
        return adapter.deliver(List.of(set)).get(0);
    }

    private static StoreResult fencedBy(long revision) {
        return new StoreResult.Fenced(new Revision(revision));
    }

    private static WriteSet blank(long revision) {
        return new WriteSet(
                new Revision(revision),
                cluster(HEAD, revision).keys().stream()
                        .map(key -> new Entry(key, ""))
                        .toList());
    }

    @Test
    void when_the_master_changes_then_the_endpoint_follows_and_the_service_stays() throws Exception {
        assertThat(deliver(store, cluster(HEAD, 7))).isEqualTo(DELIVERED);
        String version = get(SERVICE, "{.metadata.resourceVersion}");
        assertThat(get(SERVICE, "{.spec.ports[*].port} {.spec.selector}")).isEqualTo("3306");
        assertThat(endpoints()).isEqualTo("10.0.0.7 7");

        assertThat(deliver(store, cluster(HEAD, 9))).isEqualTo(DELIVERED);

        assertThat(endpoints()).isEqualTo("10.0.0.9 9");
        assertThat(get(SERVICE, "{.metadata.resourceVersion}")).isEqualTo(version);
        assertThat(WriteSets.byKey(store.read(HEAD))).isEqualTo(WriteSets.stored(cluster(HEAD, 9)));
    }

    @Test
    void when_a_service_has_a_second_slice_then_that_is_a_problem_until_it_is_deleted() throws Exception {
        List<WriteSet> delivered = List.of(cluster(HEAD, 7));
        store.deliver(delivered);
        Path second = Files.writeString(login.resolve("second.yaml"), """
                apiVersion: discovery.k8s.io/v1
                kind: EndpointSlice
                metadata: {name: left-over, labels: {kubernetes.io/service-name: orders-master}}
                addressType: IPv4
                endpoints: [{addresses: [10.0.0.99]}]
                """);
        kubectl("apply", "--filename=" + second);

        assertThat(store.findServiceDrift(delivered)).isEmpty();
        assertThat(store.serviceProblem()).contains("left-over");

        kubectl("delete", "--filename=" + second);
        store.findServiceDrift(delivered);
        assertThat(store.serviceProblem()).isEmpty();
    }

    @Test
    void when_another_node_has_written_a_newer_revision_then_a_remembered_version_does_not_overwrite_it()
            throws Exception {
        deliver(store, cluster(HEAD, 7));
        deliver(open(OWNER, LONG_TIMEOUT), cluster(HEAD, 9));

        assertThat(deliver(store, cluster(HEAD, 8))).isEqualTo(fencedBy(9));
        assertThat(store.repair(List.of(cluster(HEAD, 8)))).containsExactly(fencedBy(9));
        assertThat(deliver(store, cluster(HEAD, 9))).isEqualTo(CURRENT);
        assertThat(endpoints()).isEqualTo("10.0.0.9 9");
    }

    @Test
    void when_two_adapters_write_the_same_cluster_then_its_revision_only_rises() throws Exception {
        Race race = new Race(HEAD, store, open(OWNER, LONG_TIMEOUT), open(OWNER, LONG_TIMEOUT), true);
        race.run(100);

        assertThat(endpoints()).isEqualTo("10.0.0.101 101");
    }

    @Test
    void when_a_cluster_is_blanked_or_removed_then_its_empty_slice_fences_older_revisions() throws Exception {
        deliver(store, cluster(HEAD, 7));
        String address = get(SERVICE, "{.spec.clusterIP}");

        assertThat(store.repair(List.of(blank(7)))).containsExactly(DELIVERED);
        assertThat(endpoints()).isEmpty();
        assertThat(deliver(store, cluster(HEAD, 8))).isEqualTo(DELIVERED);
        assertThat(deliver(store, WriteSet.deletion(new Revision(10), blank(10).keys())))
                .isEqualTo(DELIVERED);

        assertThat(deliver(open(OWNER, LONG_TIMEOUT), cluster(HEAD, 9))).isEqualTo(fencedBy(10));
        assertThat(endpoints()).isEmpty();
        assertThat(store.read(HEAD)).isEmpty();
        assertThat(store.highestFence()).isEqualTo(new Revision(10));
        assertThat(get(SERVICE, "{.spec.clusterIP} {.spec.ports[*].port}")).isEqualTo(address + " 3306");
    }

    @Test
    void when_the_namespace_belongs_to_another_group_then_nothing_is_written_until_it_is_adopted() throws Exception {
        deliver(store, cluster(HEAD, 7));
        StoreAdapter others = open(new Owner("billing"), LONG_TIMEOUT);

        assertThat(others.deliver(List.of(cluster(HEAD, 8), cluster(HEAD + "-eu", 8))))
                .allSatisfy(result -> assertThat(result)
                        .isInstanceOf(StoreResult.Rejected.class)
                        .asString()
                        .contains("heliograph adopt"));
        assertThat(others.read("")).hasSize(5);

        others.adopt();

        assertThat(endpoints()).isEqualTo("10.0.0.7 7");
        assertThat(deliver(store, cluster(HEAD, 8))).isInstanceOf(StoreResult.Rejected.class);
        assertThat(deliver(others, cluster(HEAD, 9))).isEqualTo(DELIVERED);
    }

    @Test
    void when_two_groups_have_the_same_name_then_the_higher_epoch_owns_the_slice() throws Exception {
        StoreAdapter old = open(new Owner("orders", 1, 0xaL), LONG_TIMEOUT);
        StoreAdapter rebuilt = open(new Owner("orders", 1, 0xbL), LONG_TIMEOUT);
        deliver(old, inEpoch(1, 7));

        assertThat(deliver(rebuilt, inEpoch(1, 8))).isInstanceOf(StoreResult.Fenced.class);
        rebuilt.writeAs(new Owner("orders", 2, 0xbL));
        assertThat(deliver(rebuilt, inEpoch(2, 3))).isEqualTo(DELIVERED);

        assertThat(deliver(old, inEpoch(1, 9))).isInstanceOf(StoreResult.Fenced.class);
        assertThat(endpoints()).isEqualTo("10.0.0.3 3");
    }

    private static WriteSet inEpoch(long epoch, long index) {
        return new WriteSet(Revision.of(epoch, index), cluster(HEAD, index).entries());
    }

    @Test
    void when_a_service_is_not_ours_then_it_is_unchanged_and_only_its_cluster_is_unpublishable() {
        kubectl("create", "service", "clusterip", "orders-master", "--tcp=80");
        String version = get(SERVICE, "{.metadata.resourceVersion}");

        List<StoreResult> results = store.deliver(List.of(cluster(HEAD, 7), cluster(HEAD + "-eu", 7)));

        assertThat(results.get(0))
                .isInstanceOf(StoreResult.Unpublishable.class)
                .asString()
                .contains("has not created the Service");
        assertThat(results.get(1)).isEqualTo(DELIVERED);

        assertThat(get(SERVICE, "{.metadata.resourceVersion}")).isEqualTo(version);
        assertThat(get(SLICE, "{.metadata.name}")).isEmpty();
    }

    @Test
    void when_another_tool_relabels_the_service_then_it_is_still_ours_and_keeps_its_master() throws StoreException {
        deliver(store, cluster(HEAD, 7));
        kubectl("label", SERVICE, "--overwrite", "app.kubernetes.io/managed-by=Helm");
        assertThat(store.findServiceDrift(List.of(cluster(HEAD, 7)))).containsKey(HEAD);

        assertThat(store.repair(List.of(cluster(HEAD, 7)))).containsExactly(DELIVERED);

        assertThat(endpoints()).isEqualTo("10.0.0.7 7");
        assertThat(store.findServiceDrift(List.of(cluster(HEAD, 7)))).isEmpty();
    }

    @Test
    void when_the_permission_for_services_is_revoked_then_that_is_reported_and_the_slice_still_follows()
            throws IOException {
        deliver(store, cluster(HEAD, 7));
        kubectl("patch", "role/heliograph-store", "--type=json", "--patch=[{\"op\":\"remove\",\"path\":\"/rules/0\"}]");
        await().atMost(RECOVERY)
                .until(() -> store.repair(List.of(cluster(HEAD, 7))).get(0) instanceof StoreResult.Rejected);

        assertThat(deliver(open(OWNER, LONG_TIMEOUT), cluster(HEAD, 8)))
                .isInstanceOf(StoreResult.Rejected.class)
                .asString()
                .contains("forbidden");

        assertThat(endpoints()).isEqualTo("10.0.0.8 8");
    }

    @Test
    void when_a_batch_is_large_then_every_cluster_is_delivered() throws StoreException {
        List<WriteSet> batch = IntStream.range(0, 100)
                .mapToObj(number -> cluster(HEAD + number, 7))
                .toList();

        assertThat(store.deliver(batch)).hasSize(100).containsOnly(DELIVERED);
        assertThat(store.deliver(batch)).containsOnly(CURRENT);
        assertThat(store.findServiceDrift(batch)).isEmpty();
    }

    @Test
    void when_the_token_is_wrong_then_writes_are_rejected() throws IOException {

        Files.writeString(login.resolve("token"), "expired");
        StoreAdapter adapter = open(OWNER, LONG_TIMEOUT);
        assertThat(deliver(adapter, cluster(HEAD, 7)))
                .isInstanceOf(StoreResult.Rejected.class)
                .asString()
                .contains("refuses the login");
    }

    @Test
    void when_the_api_server_hangs_or_is_down_then_calls_fail_in_bounded_time_and_later_writes_succeed()
            throws IOException {
        StoreAdapter impatient = open(OWNER, TIMEOUT);
        awaitDelivery(impatient, 7);

        server.process().pause();
        try {
            assertOutage(impatient, 8);
        } finally {
            server.process().resume();
        }
        awaitDelivery(impatient, 9);

        server.process().kill();
        try {
            assertOutage(impatient, 10);
        } finally {
            server.process().start();
            server.awaitReady();
        }
        awaitDelivery(impatient, 11);
    }

    private static void assertOutage(StoreAdapter adapter, long revision) {
        long start = System.nanoTime();
        assertThat(deliver(adapter, cluster(HEAD, revision)).type()).isIn(UNCONFIRMED);
        assertThatThrownBy(() -> adapter.read(HEAD))
                .isInstanceOf(StoreException.class)
                .hasMessageContaining("store 'test'");
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT.multipliedBy(6));
    }

    private void awaitDelivery(StoreAdapter adapter, long revision) {
        await().atMost(RECOVERY)
                .untilAsserted(() ->
                        assertThat(deliver(adapter, cluster(HEAD, revision))).isIn(DELIVERED, CURRENT));
        assertThat(endpoints()).isEqualTo("10.0.0." + revision + " " + revision);
    }

    @Test
    void when_a_node_has_the_store_then_it_repairs_both_objects_and_names_a_cluster_that_it_cannot_publish() {
        Map<String, Object> settings = Map.of(
                "name",
                "k8s",
                "type",
                "kubernetes",
                "namespace",
                namespace,
                "kubeconfig",
                login.resolve("kubeconfig").toString(),
                "verify-interval",
                "3600s");
        try (HeliographGroup group =
                HeliographGroup.builder().nodes("dc1").storeFor("dc1", settings).start()) {
            HeliographNode node = group.node("dc1");
            node.publish("orders", "192.0.2.1:3307").orThrow();
            awaitEndpoints("192.0.2.1 3307");

            kubectl("patch", SLICE, "--type=merge", "--patch={\"endpoints\":[{\"addresses\":[\"192.0.2.66\"]}]}");
            awaitEndpoints("192.0.2.1 3307");
            kubectl("patch", SERVICE, "--type=merge", "--patch={\"spec\":{\"selector\":{\"app\":\"web\"}}}");
            await().atMost(RECOVERY)
                    .until(() -> get(SERVICE, "{.spec.selector}").isEmpty());
            kubectl("delete", SERVICE, SLICE, "--wait=false");
            awaitEndpoints("192.0.2.1 3307");
            await().atMost(RECOVERY)
                    .until(() -> get(SERVICE, "{.spec.ports[*].port}").equals("3306"));

            node.publish("orders", "127.0.0.1:3306").orThrow();
            awaitEndpoints("");
            await().atMost(RECOVERY)
                    .untilAsserted(() -> assertThat(Distribution.cli(List.of("status", "--endpoint=" + node.httpUri()))
                                    .stdout())
                            .contains("CRITICAL: dc1/k8s", "cannot publish orders", "loopback"));

            node.publish("orders", "192.0.2.2:3306").orThrow();
            awaitEndpoints("192.0.2.2 3306");
        }
    }

    private void awaitEndpoints(String expected) {
        await().atMost(RECOVERY).untilAsserted(() -> assertThat(endpoints()).isEqualTo(expected));
    }

    @Test
    void when_an_alias_is_no_valid_name_then_a_name_is_derived() {
        assertThat(store.deliver(List.of(
                        cluster("mysql/master/user_db", 7),
                        cluster("mysql/master/user-db", 8),
                        cluster("mysql/master/2024", 9))))
                .containsOnly(DELIVERED);
        assertThat(get("services", "{.items[*].metadata.name}").split(" ", -1))
                .containsExactlyInAnyOrder("user-db-3183bf0e-master", "user-db-master", "db-2024-6557739a-master");
    }

    @Test
    void when_two_aliases_give_one_name_then_the_second_is_unpublishable_and_changes_nothing() {
        List<String> aliases = WriteSets.collidingAliases();
        WriteSet second = cluster("mysql/master/" + aliases.get(1), 8);
        assertThat(deliver(store, cluster("mysql/master/" + aliases.get(0), 7))).isEqualTo(DELIVERED);

        assertThat(deliver(store, second))
                .isInstanceOf(StoreResult.Unpublishable.class)
                .asString()
                .contains("belongs to the cluster " + aliases.get(0));
        deliver(store, WriteSet.deletion(new Revision(9), second.keys()));
        assertThat(get("endpointslices", "{.items[*].endpoints[*].addresses[*]}"))
                .isEqualTo("10.0.0.7");
    }

    @Test
    void when_other_tools_add_metadata_to_the_slice_then_it_outlasts_every_write() throws Exception {
        deliver(store, cluster(HEAD, 7));
        kubectl(
                "patch",
                SLICE,
                "--type=merge",
                "--patch=metadata: {labels: {team: a}, annotations: {note: b}, finalizers: [example.org/c]}");

        deliver(store, cluster(HEAD, 8));
        deliver(store, cluster(HEAD, 9));
        store.repair(List.of(cluster(HEAD, 9)));
        open(new Owner("billing"), LONG_TIMEOUT).adopt();

        assertThat(endpoints()).isEqualTo("10.0.0.9 9");
        assertThat(get(SLICE, "{.metadata.labels.team} {.metadata.annotations.note} {.metadata.finalizers[*]}"))
                .isEqualTo("a b example.org/c");
    }

    @Test
    void when_the_port_of_the_service_is_repaired_then_other_ports_and_its_node_port_stay() {
        deliver(store, cluster(HEAD, 7));
        kubectl(
                "patch",
                SERVICE,
                "--type=merge",
                "--patch=spec: {type: NodePort, ports: [{name: sql, port: 1, nodePort: 30306}, {name: metrics, port: 9104}]}");

        assertThat(store.repair(List.of(cluster(HEAD, 7)))).containsExactly(DELIVERED);
        assertThat(get(SERVICE, "{.spec.ports[*].port} {.spec.ports[0].nodePort}"))
                .isEqualTo("3306 9104 30306");
    }

    @Test
    void when_a_foreign_slice_has_the_label_of_a_service_then_neither_a_write_nor_an_adoption_changes_it()
            throws Exception {
        Path slice = Files.writeString(login.resolve("slice.yaml"), """
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { name: orders-master, labels: { app.kubernetes.io/managed-by: heliograph } }
    addressType: IPv4
    endpoints: [{ addresses: [192.0.2.9] }]
    """);
        kubectl("create", "--filename=" + slice);

        store.adopt();
        assertThat(deliver(store, cluster(HEAD, 7))).isInstanceOf(StoreResult.Unpublishable.class);
        assertThat(endpoints()).isEqualTo("192.0.2.9");
    }
}

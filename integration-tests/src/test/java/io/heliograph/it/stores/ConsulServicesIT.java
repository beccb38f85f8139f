package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.kv.Entry;
import io.heliograph.kv.MasterService;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.ServiceNames;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.consul.ConsulStoreAdapter;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.URLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Masters as Consul services. */
@Tag("standalone")
@Tag("stores")
class ConsulServicesIT {

    private static final String MANAGEMENT_TOKEN = "8f2b1c60-4d2f-4f0e-9a55-0d6c7f1b3a01";
    private static final String KEYS = "key_prefix \"\" { policy = \"write\" }";
    private static final String SERVICES = ConsulServer.documentedRules();
    private static final ObjectMapper JSON = new ObjectMapper();

    private final ConsulServer consul = ConsulServer.start(
            "dc1",
            FreePorts.next(),
            MANAGEMENT_TOKEN,
            List.of("acl { enabled = true default_policy = \"deny\" tokens { master = \"" + MANAGEMENT_TOKEN
                    + "\" } }"));
    private final String policy =
            id(consul.call("PUT", "/v1/acl/policy", json(Map.of("Name", "test", "Rules", SERVICES))));
    private final String token = read(consul.call(
                    "PUT", "/v1/acl/token", json(Map.of("Policies", List.of(Map.of("Name", "test"))))))
            .path("SecretID")
            .asText();
    private final ConsulStoreAdapter store = open();

    @AfterEach
    void close() {
        store.close();
        consul.close();
    }

    private ConsulStoreAdapter open() {
        return ConsulStoreAdapter.open(
                new ConsulSettings("test", new Owner("heliograph", 1, 7), consul.url(), token, Duration.ofSeconds(5)));
    }

    private void setRules(String rules) {
        consul.call("PUT", "/v1/acl/policy/" + policy, json(Map.of("Name", "test", "Rules", rules)));
    }

    private static String json(Object value) {
        try {
            return JSON.writeValueAsString(value);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static JsonNode read(String json) {
        try {
            return JSON.readTree(json);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String id(String created) {
        return read(created).path("ID").asText();
    }

    private static WriteSet master(String alias, long counter, String address) {
        String head = "mysql/master/" + alias;
        return new WriteSet(
                        Revision.of(1, counter),
                        List.of(new Entry(head, address + ":3306"), new Entry(head + "/port", "3306")))
                .withService(new MasterService(alias + "-master", List.of(), alias, address, 3306));
    }

    private StoreResult deliver(WriteSet set) {
        return store.deliver(List.of(set)).get(0);
    }

    /** Addresses of all instances of the service. */
    private List<String> addresses(String service) {
        return read(consul.call("GET", "/v1/health/service/" + service, "")).findValues("Service").stream()
                .filter(JsonNode::isObject)
                .map(instance -> instance.path("Address").asText() + ":"
                        + instance.path("Port").asInt())
                .toList();
    }

    @Test
    void when_a_master_changes_then_its_service_changes_with_the_keys_and_is_deleted_with_them() throws Exception {
        assertThat(deliver(master("orders", 1, "10.0.0.1"))).isInstanceOf(StoreResult.Delivered.class);
        assertThat(addresses("orders-master")).containsExactly("10.0.0.1:3306");

        assertThat(deliver(master("orders", 3, "10.0.0.2"))).isInstanceOf(StoreResult.Delivered.class);
        assertThat(addresses("orders-master")).containsExactly("10.0.0.2:3306");

        try (ConsulStoreAdapter late = open()) {
            assertThat(late.deliver(List.of(master("orders", 2, "10.0.0.9"))).get(0))
                    .isInstanceOf(StoreResult.Fenced.class);
        }
        assertThat(addresses("orders-master")).containsExactly("10.0.0.2:3306");
        assertThat(store.findServiceDrift(List.of(master("orders", 3, "10.0.0.2"))))
                .isEmpty();

        WriteSet deletion = WriteSet.deletion(
                        Revision.of(1, 4), master("orders", 3, "").keys())
                .withService(new MasterService("orders-master", List.of(), "orders", "", 0));
        assertThat(deliver(deletion)).isInstanceOf(StoreResult.Delivered.class);
        assertThat(addresses("orders-master")).isEmpty();
        assertThat(consul.get("mysql/master/orders")).isEmpty();
        assertThat(store.serviceProblem()).isEmpty();
    }

    @Test
    void when_the_next_master_has_no_address_then_the_service_does_not_name_the_old_one() {
        deliver(master("orders", 1, "10.0.0.1"));

        assertThat(deliver(master("orders", 2, ""))).isInstanceOf(StoreResult.Delivered.class);

        assertThat(addresses("orders-master")).isEmpty();
    }

    @Test
    void when_a_service_was_changed_or_removed_then_it_is_found_and_repaired() throws Exception {
        WriteSet orders = master("orders", 1, "10.0.0.1");
        WriteSet billing = master("billing", 2, "10.0.0.5");
        store.deliver(List.of(orders, billing));
        consul.call(
                "PUT",
                "/v1/catalog/deregister",
                json(Map.of("Node", "heliograph-masters", "ServiceID", "orders-master")));
        consul.call(
                "PUT",
                "/v1/catalog/register",
                json(Map.of(
                        "Node",
                        "heliograph-masters",
                        "Address",
                        "127.0.0.1",
                        "SkipNodeUpdate",
                        true,
                        "Service",
                        Map.of(
                                "ID",
                                "billing-master",
                                "Service",
                                "billing-master",
                                "Address",
                                "10.6.6.6",
                                "Port",
                                1))));

        assertThat(store.findServiceDrift(List.of(orders, billing)))
                .containsOnlyKeys(orders.head(), billing.head())
                .containsEntry(orders.head(), "service orders-master is missing");

        store.repair(List.of(orders, billing));
        assertThat(addresses("orders-master")).containsExactly("10.0.0.1:3306");
        assertThat(addresses("billing-master")).containsExactly("10.0.0.5:3306");
        assertThat(store.findServiceDrift(List.of(orders, billing))).isEmpty();
    }

    @Test
    void when_the_token_may_not_write_services_then_the_keys_are_written_and_the_services_follow_when_it_may()
            throws Exception {
        setRules(KEYS);
        WriteSet orders = master("orders", 1, "10.0.0.1");

        assertThat(deliver(orders)).isInstanceOf(StoreResult.Delivered.class);
        assertThat(consul.get(orders.head())).contains("10.0.0.1:3306");
        assertThat(store.serviceProblem())
                .startsWith(
                        "1 of 1 services not written: Consul rejects the node 'heliograph-masters': Permission denied; ");
        assertThat(store.findServiceDrift(List.of(orders))).isEmpty();

        setRules(SERVICES);
        assertThat(store.findServiceDrift(List.of(orders))).containsOnlyKeys(orders.head());
        assertThat(store.serviceProblem()).isEmpty();
        store.repair(List.of(orders));
        assertThat(addresses("orders-master")).containsExactly("10.0.0.1:3306");
    }

    @Test
    void when_the_token_loses_its_permission_then_the_next_master_is_still_written() {
        deliver(master("orders", 1, "10.0.0.1"));
        setRules(KEYS);

        assertThat(deliver(master("orders", 2, "10.0.0.2"))).isInstanceOf(StoreResult.Delivered.class);

        assertThat(consul.get("mysql/master/orders")).contains("10.0.0.2:3306");
        assertThat(store.serviceProblem()).contains("Permission denied");
    }

    @Test
    void when_another_application_owns_the_service_then_it_is_left_alone() {
        consul.call(
                "PUT",
                "/v1/catalog/register",
                json(Map.of(
                        "Node",
                        "theirs",
                        "Address",
                        "10.9.9.9",
                        "Service",
                        Map.of("Service", "orders-master", "Port", 99))));

        store.deliver(List.of(master("orders", 1, "10.0.0.1"), master("billing", 2, "10.0.0.5")));

        assertThat(addresses("orders-master")).containsExactly(":99");
        assertThat(addresses("billing-master")).containsExactly("10.0.0.5:3306");
        assertThat(consul.get("mysql/master/orders")).contains("10.0.0.1:3306");
        assertThat(store.serviceProblem())
                .contains("1 of 2", "another application has registered a service 'orders-master'");
    }

    @Test
    void when_a_real_node_has_the_name_of_ours_then_it_is_left_alone() {
        String node = json(Map.of("Node", "heliograph-masters", "Address", "10.9.9.9"));
        consul.call("PUT", "/v1/catalog/register", node);

        assertThat(deliver(master("orders", 1, "10.0.0.1"))).isInstanceOf(StoreResult.Delivered.class);

        assertThat(consul.call("GET", "/v1/catalog/node/heliograph-masters", ""))
                .contains("10.9.9.9");
        assertThat(addresses("orders-master")).isEmpty();
        assertThat(store.serviceProblem()).contains("a node 'heliograph-masters' that another application registered");
    }

    private long index(String service) throws IOException {
        URLConnection query = URI.create(consul.url() + "/v1/health/service/" + service)
                .toURL()
                .openConnection();
        query.setRequestProperty("X-Consul-Token", MANAGEMENT_TOKEN);
        query.getInputStream().close();
        return Long.parseLong(query.getHeaderField("X-Consul-Index"));
    }

    private static WriteSet renamed(long counter, String address, String name, String... tags) {
        return master("orders", counter, address)
                .withService(new MasterService(name, List.of(tags), "orders", address, 3306));
    }

    @Test
    void when_name_or_tags_change_then_the_old_registration_is_replaced_or_follows_the_master() throws Exception {
        deliver(master("orders", 1, "10.0.0.1"));
        long index = index("orders-master");
        for (WriteSet changed :
                List.of(renamed(1, "10.0.0.1", "db-orders"), renamed(1, "10.0.0.1", "db-orders", "rw"))) {
            try (ConsulStoreAdapter reloaded = open()) {
                assertThat(reloaded.findServiceDrift(List.of(changed))).containsOnlyKeys(changed.head());
                reloaded.repair(List.of(changed));
                assertThat(reloaded.findServiceDrift(List.of(changed))).isEmpty();
                assertThat(reloaded.serviceProblem()).isEmpty();
            }
        }
        assertThat(addresses("orders-master")).isEmpty();
        assertThat(index("orders-master")).as("wakes blocking queries").isGreaterThan(index);
        assertThat(addresses("db-orders")).containsExactly("10.0.0.1:3306");
        assertThat(read(consul.call("GET", "/v1/catalog/services", "")).path("db-orders"))
                .hasToString("[\"rw\"]");

        // Consul's own service has this name
        WriteSet refused = renamed(2, "10.0.0.2", "consul");
        try (ConsulStoreAdapter reloaded = open()) {
            assertThat(reloaded.deliver(List.of(refused))).containsExactly(new StoreResult.Delivered());
            assertThat(addresses("db-orders")).containsExactly("10.0.0.2:3306");
            assertThat(reloaded.findServiceDrift(List.of(refused))).isEmpty();
            assertThat(reloaded.serviceProblem()).contains("another application has registered a service 'consul'");

            reloaded.deliver(List.of(renamed(3, "", "consul")));
            assertThat(addresses("db-orders")).isEmpty();
        }
    }

    /** Consul 2.0 rejects a transaction that gives an ID another name. */
    @Test
    void when_a_service_is_renamed_then_its_id_changes_too_and_the_old_name_does_not_stay() throws Exception {
        deliver(master("orders", 1, "10.0.0.1"));
        try (ConsulStoreAdapter reloaded = open()) {
            reloaded.deliver(List.of(renamed(2, "10.0.0.2", "db-orders")));
            List<WriteSet> current = List.of(renamed(3, "10.0.0.3", "db-orders"));
            reloaded.deliver(current);
            assertThat(serviceIds()).containsExactly("db-orders");
            assertThat(reloaded.findServiceDrift(current)).isEmpty();

            // a member that still has the old configuration
            store.repair(List.of(master("orders", 3, "10.0.0.3")));
            assertThat(reloaded.findServiceDrift(current))
                    .containsValue("service orders-master exists, but should not");
            reloaded.repair(current);
        }
        assertThat(serviceIds()).containsExactly("db-orders");
        assertThat(addresses("db-orders")).containsExactly("10.0.0.3:3306");
    }

    private List<String> serviceIds() {
        return read(consul.call("GET", "/v1/catalog/node/heliograph-masters", ""))
                .path("Services")
                .findValuesAsText("ID");
    }

    @Test
    void when_the_token_may_not_delete_the_old_name_then_the_keys_and_the_new_name_are_still_written() {
        deliver(master("orders", 1, "10.0.0.1"));
        setRules(SERVICES + "\nservice \"orders-master\" { policy = \"read\" }");

        try (ConsulStoreAdapter reloaded = open()) {
            reloaded.deliver(List.of(renamed(2, "10.0.0.2", "db-orders")));

            assertThat(consul.get("mysql/master/orders")).contains("10.0.0.2:3306");
            assertThat(addresses("db-orders")).containsExactly("10.0.0.2:3306");
            assertThat(reloaded.serviceProblem()).contains("Consul rejects the service 'orders-master'");
        }
    }

    @Test
    void when_two_aliases_give_one_service_then_the_first_keeps_it_also_after_a_restart() {
        String first = WriteSets.collidingAliases().get(0);
        String second = WriteSets.collidingAliases().get(1);
        String name = ServiceNames.of(ServiceNames.DEFAULT, second);
        deliver(master(first, 1, "10.0.0.1").withService(new MasterService(name, List.of(), first, "10.0.0.1", 3306)));

        try (ConsulStoreAdapter restarted = open()) {
            for (ConsulStoreAdapter adapter : List.of(store, restarted)) {
                adapter.repair(List.of(master(second, 2, "10.0.0.2")
                        .withService(new MasterService(name, List.of(), second, "10.0.0.2", 3306))));
                assertThat(addresses(name)).containsExactly("10.0.0.1:3306");
                assertThat(adapter.serviceProblem()).contains("belongs to the cluster " + first);
            }
        }
    }

    @Test
    void when_the_cluster_of_a_refused_service_is_renamed_then_the_next_drift_check_ends_the_problem()
            throws Exception {
        WriteSet first = master("orders", 1, "10.0.0.1");
        deliver(first);
        deliver(master("colliding", 2, "10.0.0.2")
                .withService(new MasterService("orders-master", List.of(), "colliding", "10.0.0.2", 3306)));
        assertThat(store.serviceProblem()).contains("rename colliding");

        WriteSet renamed = master("billing", 3, "10.0.0.2");
        deliver(renamed);
        store.findServiceDrift(List.of(first, renamed));

        assertThat(store.serviceProblem()).isEmpty();
    }
}

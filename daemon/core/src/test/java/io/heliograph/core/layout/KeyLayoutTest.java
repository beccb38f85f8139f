package io.heliograph.core.layout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.command.Master;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Limits;
import io.heliograph.kv.MasterService;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyLayoutTest {

    private static final String PREFIX = "mysql/master";
    private static final Revision REVISION = new Revision(77);
    private static final WriteSet ORDERS = published("orders", new Master(new HostPort("db1", 3306), "10.0.0.1", ""));

    private static WriteSet published(String alias, Master master) {
        return new WriteSet(REVISION, 1_700_000_000_000L, WriteSet.Action.SET, master.entries(PREFIX, alias));
    }

    private static KeyLayout of(String json, String... keysAndValues) {
        Map<String, String> keys = new LinkedHashMap<>();
        for (int i = 0; i < keysAndValues.length; i += 2) {
            keys.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        return KeyLayout.of(keys.isEmpty() ? Optional.empty() : Optional.of(keys), Optional.ofNullable(json), PREFIX);
    }

    @Test
    void when_no_layout_is_given_then_the_classic_keys_are_used() {
        assertThat(of(null)).isSameAs(KeyLayout.CLASSIC);
        assertThat(KeyLayout.CLASSIC.arrange(ORDERS).orElseThrow()).isSameAs(ORDERS);
        assertThat(KeyLayout.CLASSIC.roots(PREFIX)).containsExactly(PREFIX);
    }

    @Test
    void when_a_plain_entry_has_the_longest_key_then_a_layout_with_services_accepts_it() {
        WriteSet plain = new WriteSet(REVISION, List.of(new Entry("a/" + "b".repeat(Limits.MAX_KEY_BYTES - 2), "1")));

        assertThat(KeyLayout.CLASSIC
                        .withServices(PREFIX, ServiceTemplate.DEFAULT)
                        .arrange(plain))
                .contains(plain);
    }

    @Test
    void when_a_layout_has_services_then_masters_get_one_with_their_ip_address() {
        KeyLayout layout = KeyLayout.CLASSIC.withServices(PREFIX, ServiceTemplate.DEFAULT);

        assertThat(layout.arrange(ORDERS).orElseThrow())
                .isEqualTo(
                        ORDERS.withService(new MasterService("orders-master", List.of(), "orders", "10.0.0.1", 3306)));
        assertThat(layout.arrange(WriteSet.deletion(REVISION, ORDERS.keys()))
                        .orElseThrow()
                        .service()
                        .orElseThrow()
                        .isRemoved())
                .isTrue();
        assertThat(of("json/{alias}")
                        .withServices(PREFIX, ServiceTemplate.DEFAULT)
                        .arrange(ORDERS)
                        .orElseThrow()
                        .service())
                .isPresent();
        WriteSet plain = new WriteSet(REVISION, List.of(new Entry("a/b", "1")));
        assertThat(layout.arrange(plain)).contains(plain);
    }

    @ParameterizedTest
    @CsvSource({
        "orders-eu2, orders-eu2-master",
        "Orders, orders-b7e8acdd-master",
        "orders_eu, orders-eu-4ebf9ca6-master",
        "orders.eu, orders-eu-e7951fa7-master",
        "db1.example.com:3306, db1-example-com-3306-177313bb-master",
        "=, 380918b9-master"
    })
    void when_an_alias_is_no_dns_label_then_its_service_has_a_name_of_its_own(String alias, String service) {
        assertThat(ServiceTemplate.DEFAULT.nameOf(alias)).isEqualTo(service);
    }

    @Test
    void when_an_alias_imitates_the_service_of_another_cluster_then_it_gets_another_one() {
        assertThat(ServiceTemplate.DEFAULT.nameOf("orders-eu-4ebf9ca6"))
                .isNotEqualTo(ServiceTemplate.DEFAULT.nameOf("orders_eu"));
    }

    @Test
    void when_an_alias_is_long_then_its_service_still_fits_into_a_dns_label() {
        assertThat(ServiceTemplate.DEFAULT.nameOf("a".repeat(56))).isEqualTo("a".repeat(56) + "-master");
        assertThat(ServiceTemplate.DEFAULT.nameOf("a".repeat(57)))
                .hasSize(63)
                .isNotEqualTo(ServiceTemplate.DEFAULT.nameOf("a".repeat(58)));
    }

    @Test
    void when_keys_are_given_then_the_write_set_has_them_in_this_order() {
        KeyLayout layout =
                of(null, "db/{alias}/rw", "{master}", "{prefix}-parts/{alias}", "{host} {port} {ipv4}|{ipv6}| {alias}");

        assertThat(layout.arrange(ORDERS).orElseThrow())
                .isEqualTo(new WriteSet(
                        REVISION,
                        1_700_000_000_000L,
                        WriteSet.Action.SET,
                        List.of(
                                new Entry("db/orders/rw", "db1:3306"),
                                new Entry("mysql/master-parts/orders", "db1 3306 10.0.0.1|| orders"))));
        assertThat(layout.roots(PREFIX)).containsExactly("db", "mysql/master-parts");
    }

    @Test
    void when_json_is_given_then_one_key_contains_master_revision_and_time() {
        WriteSet arranged = of("{prefix}/{alias}/json").arrange(ORDERS).orElseThrow();

        assertThat(arranged.entries()).hasSize(6).startsWith(ORDERS.entries().toArray(new Entry[0]));
        assertThat(arranged.entries().get(5))
                .isEqualTo(new Entry(
                        "mysql/master/orders/json",
                        "{\"master\":\"db1:3306\",\"revision\":77,\"time\":\"2023-11-14T22:13:20Z\"}"));
    }

    @Test
    void when_only_json_is_given_then_there_is_no_other_key() {
        KeyLayout layout = KeyLayout.of(Optional.of(Map.of()), Optional.of("masters/{alias}"), PREFIX);
        WriteSet timeless = new WriteSet(REVISION, new Master(new HostPort("::1", 1), "", "").entries(PREFIX, "a"));

        assertThat(layout.arrange(timeless).orElseThrow().entries())
                .containsExactly(new Entry("masters/a", "{\"master\":\"[::1]:1\",\"revision\":77}"));
    }

    @Test
    void when_a_master_is_deleted_then_the_keys_of_the_layout_are() {
        WriteSet deletion = WriteSet.deletion(REVISION, ORDERS.keys());

        assertThat(of("j/{alias}", "db/{alias}", "{master}").arrange(deletion).orElseThrow())
                .isEqualTo(WriteSet.deletion(REVISION, List.of("db/orders", "j/orders")));
    }

    @Test
    void when_an_entry_is_plain_then_it_is_unchanged_unless_its_key_is_reserved_for_masters() {
        KeyLayout layout = of(null, "db/{alias}/rw", "{master}");
        WriteSet plain = new WriteSet(REVISION, List.of(new Entry("db/orders", "x")));
        WriteSet taken = new WriteSet(REVISION, List.of(new Entry("db/whatever/rw", "x")));

        assertThat(layout.arrange(plain).orElseThrow()).isSameAs(plain);
        assertThatThrownBy(() -> layout.arrange(taken)).hasMessageContaining("'db/whatever/rw'");
        assertThatThrownBy(() -> layout.arrange(WriteSet.deletion(REVISION, List.of("db/whatever/rw"))))
                .hasMessageContaining("'db/whatever/rw'");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "m/all | {alias} as a segment",
                "m/x-{alias} | {alias} as a segment",
                "{alias}/{alias} | {alias} as a segment",
                "m/{prefix}/{alias} | {prefix} can only be at its beginning",
                "m/{host}/{alias} | character",
                "/m/{alias} | path segment",
                "m/{alias}/ | path segment",
                "heliograph/{alias} | is reserved for",
                "zookeeper/{alias} | ZooKeeper",
                "m/./{alias} | path segment",
            })
    void when_a_key_template_is_invalid_then_it_is_rejected(String key, String why) {
        assertThatThrownBy(() -> of(null, key, "x"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }

    @Test
    void when_two_templates_can_give_the_same_key_then_the_error_names_both() {
        assertThatThrownBy(() -> of(null, "m/{alias}/x", "1", "m/x/{alias}", "2"))
                .hasMessage("keys 'm/{alias}/x' and 'm/x/{alias}' can be the same key");
        assertThatThrownBy(() -> of("mysql/master/{alias}", "{prefix}/{alias}", "2"))
                .hasMessageContaining("can be the same key");
        assertThat(of(null, "m/{alias}/x", "1", "m/{alias}/y", "2").roots(PREFIX))
                .containsExactly("m");
    }

    @Test
    void when_alias_prefix_and_template_are_long_then_the_key_can_be_stored() {
        String key = "{prefix}/{alias}/" + "x".repeat(KeyTemplate.MAX_LENGTH - "{prefix}/{alias}/".length());
        WriteSet longest = new WriteSet(
                REVISION, new Master(new HostPort("db1", 1), "", "").entries("p".repeat(100), "\u4e2d".repeat(64)));

        assertThat(of(null, key, "x").arrange(longest).orElseThrow().head()).hasSizeGreaterThan(200);
        assertThatThrownBy(() -> of(null, key + "x", "x")).hasMessageContaining("at most");
    }

    @Test
    void when_a_master_has_another_prefix_then_it_only_gets_keys_that_contain_the_prefix() {
        WriteSet old =
                new WriteSet(REVISION, new Master(new HostPort("db1", 3306), "10.0.0.1", "").entries("old", "orders"));

        assertThat(of("j/{alias}", "{prefix}/{alias}", "{master}", "db/{alias}", "{host}")
                        .arrange(old)
                        .orElseThrow()
                        .keys())
                .containsExactly("old/orders");
        assertThat(of(null, "db/{alias}", "{host}", "{prefix}/{alias}", "{master}")
                        .arrange(old))
                .isEmpty();
        assertThat(of(null, "db/{alias}", "{host}").arrange(WriteSet.deletion(REVISION, old.keys())))
                .isEmpty();
    }

    @Test
    void when_layouts_have_the_same_templates_then_they_are_equal() {
        KeyLayout one = of("j/{alias}", "db/{alias}", "{master}");
        assertThat(of("j/{alias}", "db/{alias}", "{master}")).isEqualTo(one).hasSameHashCodeAs(one);
        assertThat(of("j/{alias}", "db/{alias}", "{host}")).isNotEqualTo(one);
        assertThat(of("k/{alias}", "db/{alias}", "{master}")).isNotEqualTo(one);
    }

    @Test
    void when_a_write_set_is_blank_then_every_layout_has_its_keys_without_a_master() {
        WriteSet blank = KeyLayout.withoutMaster(ORDERS);
        assertThat(blank.isBlank()).isTrue();
        assertThat(KeyLayout.CLASSIC.arrange(blank)).contains(blank);

        WriteSet arranged = of("json/{alias}", "db/{alias}", "{host}")
                .withServices(PREFIX, ServiceTemplate.DEFAULT)
                .arrange(blank)
                .orElseThrow();
        assertThat(arranged.entries())
                .containsExactly(
                        new Entry("db/orders", ""),
                        new Entry(
                                "json/orders", "{\"master\":\"\",\"revision\":77,\"time\":\"2023-11-14T22:13:20Z\"}"));
        assertThat(arranged.service().orElseThrow().isRemoved()).isTrue();

        WriteSet plain = new WriteSet(REVISION, List.of(new Entry("feature/x", "on")));
        assertThat(KeyLayout.withoutMaster(plain)).isSameAs(plain);
        WriteSet deletion = WriteSet.deletion(REVISION, ORDERS.keys());
        assertThat(KeyLayout.withoutMaster(deletion)).isSameAs(deletion);
    }

    @Test
    void when_services_have_another_name_then_their_id_stays() {
        ServiceTemplate template = new ServiceTemplate("mysql-primary-{alias}", List.of("master", "of-{alias}"));

        assertThat(template.service("orders", "10.0.0.1", 3306))
                .isEqualTo(new MasterService(
                        "mysql-primary-orders", List.of("master", "of-orders"), "orders", "10.0.0.1", 3306));
        assertThat(template.nameOf("a".repeat(56))).hasSize(63);
    }
}

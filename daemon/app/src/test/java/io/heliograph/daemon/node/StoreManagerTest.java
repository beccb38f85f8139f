package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import io.heliograph.core.config.Configuration.ConsulStore;
import io.heliograph.core.config.Configuration.JdbcStore;
import io.heliograph.core.config.Configuration.Store;
import io.heliograph.core.config.Configuration.StoreOptions;
import io.heliograph.core.config.ConsulEnvironment;
import io.heliograph.core.config.Defaults;
import io.heliograph.core.delivery.Delivery;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.core.fakes.FakeStore;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.core.layout.ServiceTemplate;
import io.heliograph.core.stores.StoreManager;
import io.heliograph.daemon.metrics.Metrics;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Adds, changes and removes stores in a delivery that is not open. */
class StoreManagerTest {

    private static final StoreOptions OPTIONS = Defaults.storeOptions(Duration.ofSeconds(1));

    private final StateMachineFixture state = new StateMachineFixture();
    private final Delivery delivery = new Delivery(state::desired, () -> FakeStore.OWNER, new Metrics());
    private final StoreManager stores = new StoreManager(delivery, new Owner("test"));

    @AfterEach
    void stop() {
        stores.close();
        delivery.close();
    }

    private static Store table(String name, StoreOptions options) {
        return new JdbcStore(name, "jdbc:sqlite:nowhere.db", null, null, "kv_store", options);
    }

    private static Store consul(String url, String... datacenters) {
        List<String> names = datacenters.length == 0 ? ConsulStore.LOCAL : List.of(datacenters);
        return new ConsulStore(
                "consul",
                url,
                null,
                null,
                names,
                true,
                ServiceTemplate.DEFAULT_NAME,
                List.of(),
                ConsulEnvironment.NONE,
                OPTIONS);
    }

    private List<String> names() {
        return delivery.status().stream().map(StoreStatus::name).toList();
    }

    @Test
    void when_one_of_several_stores_cannot_be_opened_then_nothing_changes_and_a_retry_works() throws Exception {
        stores.apply(List.of(table("a", OPTIONS)));
        StoreAdapter first = delivery.adapter("a").orElseThrow();
        assertThatIOException()
                .isThrownBy(() -> stores.apply(List.of(
                        table("a", Defaults.storeOptions(Duration.ofSeconds(2))),
                        table("b", OPTIONS),
                        consul("http://127.0.0.1:1/x?y=1"))))
                .withMessageContaining("store 'consul'");
        assertThat(names()).containsExactly("a");
        assertThat(delivery.adapter("a")).containsSame(first);
        assertThat(stores.apply(List.of(table("b", OPTIONS), consul("http://127.0.0.1:1"))))
                .containsExactly("store b added", "store consul added", "store a removed");
        assertThat(names()).containsExactly("b", "consul");
    }

    @Test
    void when_datacenters_are_added_and_removed_then_each_is_a_store_and_others_are_unchanged() throws Exception {
        stores.apply(List.of(consul("http://127.0.0.1:1", "east", "west"), table("a", OPTIONS)));
        StoreAdapter table = delivery.adapter("a").orElseThrow();
        assertThat(stores.apply(List.of(consul("http://127.0.0.1:1", "west", "north"), table("a", OPTIONS))))
                .containsExactly("store consul changed");
        assertThat(names()).containsExactlyInAnyOrder("consul@west", "consul@north", "a");
        assertThat(delivery.adapter("a")).containsSame(table);
        assertThat(stores.apply(List.of(table("a", OPTIONS)))).containsExactly("store consul removed");
        assertThat(names()).containsExactly("a");
    }

    @Test
    void when_the_manager_is_closed_then_a_late_reload_opens_nothing() throws IOException {
        stores.close();
        assertThat(stores.apply(List.of(table("a", OPTIONS)))).isEmpty();
        assertThat(names()).isEmpty();
    }

    @Test
    void when_the_environment_has_credentials_then_consul_receives_them() throws Exception {
        HttpServer agent = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        CompletableFuture<Headers> received = new CompletableFuture<>();
        agent.createContext("/", exchange -> {
            received.complete(exchange.getRequestHeaders());
            exchange.close();
        });
        agent.start();
        try {
            stores.apply(List.of(new ConsulStore(
                    "consul",
                    "http://127.0.0.1:" + agent.getAddress().getPort(),
                    null,
                    null,
                    ConsulStore.ALL,
                    false,
                    ServiceTemplate.DEFAULT_NAME,
                    List.of(),
                    new ConsulEnvironment("s3cret", "a:b", true, ""),
                    OPTIONS)));

            Headers headers = received.get(1, TimeUnit.MINUTES);
            assertThat(headers.getFirst("X-Consul-Token")).isEqualTo("s3cret");
            assertThat(headers.getFirst("Authorization")).isEqualTo("Basic YTpi");
        } finally {
            agent.stop(0);
        }
    }
}

package io.heliograph.daemon.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.http.TestNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RejectedPublishTest {

    private static final String ORDERS = "/v1/clusters/orders";

    private TestNode node;

    @BeforeEach
    void start() throws IOException {
        node = TestNode.alone();
        node.delivery.open();
        node.state.setMaster("orders", "db1:3306");
        assertThat(publish("db1:3306", 5)).isEqualTo(200);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private int publish(String master, int generation) {
        return node.client
                .call("PUT", ORDERS + "/master", "{\"master\":\"%s\",\"generation\":%d}".formatted(master, generation))
                .status();
    }

    private List<String> problems() {
        return node.client.get("/v1/status").json().path("problems").findValuesAsText("name");
    }

    @Test
    void when_a_late_call_names_the_current_master_then_there_is_no_warning() {
        assertThat(publish("db1:3306", 4)).isEqualTo(409);
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"db1:3306", "db2:3306"})
    void when_another_master_is_rejected_then_the_warning_lasts_until_a_publish_is_accepted(String accepted) {
        assertThat(publish("db2:3306", 4)).isEqualTo(409);
        node.state.machine().restore(node.state.machine().snapshot());
        assertThat(problems()).containsExactly("publish-rejected");

        assertThat(publish(accepted, 6)).isEqualTo(200);
        assertThat(problems()).isEmpty();
    }

    @Test
    void when_the_operator_acknowledges_an_unmonitored_cluster_then_the_warning_ends() {
        publish("db2:3306", 4);

        assertThat(node.client
                        .call("POST", ORDERS + "/acknowledge", "{\"dryRun\":true}")
                        .body())
                .contains("rejected publish would end");
        assertThat(problems()).containsExactly("publish-rejected");

        assertThat(node.client.call("POST", ORDERS + "/acknowledge", "{}").status())
                .isEqualTo(200);
        assertThat(problems()).isEmpty();
    }
}

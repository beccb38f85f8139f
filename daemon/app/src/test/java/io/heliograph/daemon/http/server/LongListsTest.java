package io.heliograph.daemon.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.heliograph.command.Command;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.daemon.http.Client.Reply;
import io.heliograph.daemon.http.TestNode;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The responses of a node with more clusters than an array in memory may have elements. */
class LongListsTest {

    private static final int CLUSTERS = Json.MAX_ELEMENTS + 1;

    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        node = TestNode.alone();
        long now = System.currentTimeMillis();
        for (int i = 1; i <= CLUSTERS; i++) {
            HostPort master = new HostPort("10.0.0.1", i);
            node.state.setMaster("c" + i, master.toString());
            node.monitor("c" + i, Monitoring.Kind.MYSQL, List.of(master, new HostPort("10.0.0.2", i)));
            node.commit(new Command.Pause("c" + i, null, now + 3_600_000, now, ""));
            node.store.deliver(List.of(new WriteSet(new Revision(1), List.of(new Entry("other/" + i, "")))));
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void when_any_route_is_read_then_no_list_is_built_in_memory() {
        assertThat(node.routes())
                .filteredOn(route ->
                        route.method().equals("GET") && !route.pattern().equals("/v1/events"))
                .filteredOn(route -> !route.access().changes())
                .isNotEmpty()
                .allSatisfy(route -> assertThat(node.client
                                .get(route.pattern().replaceAll("\\{[a-z]+\\*?}", "c1"))
                                .body())
                        .doesNotContain(":fault"));
    }

    @ParameterizedTest
    @CsvSource({
        "GET, /api/all-instances, ''",
        "GET, /api/search?s=c, ''",
        "GET, /api/submit-masters-to-kv-stores, /Details",
        "GET, /v1/status, /pauses",
        "GET, /v1/kv?store=internal, ''",
        "POST, /v1/submit, /entries"
    })
    void when_a_list_is_long_then_it_is_complete_and_sent_in_parts(String method, String path, String list) {
        Reply reply = node.client.call(method, path, "");

        assertThat(reply.json().at(list).size()).isGreaterThanOrEqualTo(CLUSTERS);
        assertThat(reply.headers().firstValue("Transfer-Encoding")).contains("chunked");
    }

    @Test
    void when_a_handler_builds_a_long_body_in_memory_then_it_fails() {
        ArrayNode full = Json.array(Collections.nCopies(Json.MAX_ELEMENTS, "x"));

        assertThatIllegalStateException().isThrownBy(() -> full.add("x"));
        assertThatIllegalStateException()
                .isThrownBy(() -> Json.object().putArray("nested").add("x").addAll(full));
        assertThatIllegalArgumentException().isThrownBy(() -> ApiResponse.text(200, "x".repeat(2 << 20)));
    }

    @Test
    void when_a_record_has_a_long_list_then_only_a_lazy_one_is_accepted() {
        record Body(Object numbers) {}
        List<Integer> numbers = Collections.nCopies(100_000, 1);
        assertThatIllegalStateException().isThrownBy(() -> ApiResponse.ok(new Body(numbers)));

        AtomicInteger created = new AtomicInteger();
        Iterator<byte[]> view =
                BodyParts.of(ApiResponse.ok(new Body(numbers.stream().map(created::addAndGet))));
        view.next();
        assertThat(created).hasValueBetween(1, 10_000);
        Iterator<byte[]> copy = BodyParts.of(ApiResponse.ok(new Body(LazyList.of(numbers))));
        assertThat(BodyParts.heldBytes(copy)).isGreaterThan(BodyParts.heldBytes(view) + numbers.size());
    }
}

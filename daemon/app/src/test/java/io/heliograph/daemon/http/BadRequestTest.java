package io.heliograph.daemon.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.http.Client.Reply;
import org.eclipse.jetty.io.ByteBufferPool;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Invalid requests: each is rejected with a problem that names the error, and nothing is appended to the log. */
class BadRequestTest {

    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        node = TestNode.alone();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void nothingWasAppended() {
        assertThat(node.log.appended()).isZero();
    }

    private static void expect(Reply reply, int status, String detail) {
        assertThat(reply.status()).as(reply.body()).isEqualTo(status);
        assertThat(reply.type()).isEqualTo("application/problem+json");
        assertThat(reply.json().path("status").asInt()).isEqualTo(status);
        assertThat(reply.json().path("title").asText()).isNotEmpty();
        assertThat(reply.detail()).contains(detail).doesNotContain("\n").doesNotContain("Exception");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "''; should be a JSON object with [master, unresolvedOk, kind, servers, dataCentres, force]",
                "null; should be a JSON object",
                "[]; should be a JSON object",
                "\"db1:3306\"; should be a JSON object",
                "{; is not JSON",
                "{'master':1}; is not JSON",
                "{\"master\":\"db1:1\"} x; is not JSON",
                "{\"master\":\"db1:1\",\"master\":\"db2:1\"}; Duplicate field 'master' at line 1",
                "{\"master\":\"db1:1\"} {}; found after value at line 1",
                "{\"master\":NaN}; is not JSON: Non-standard token 'NaN' at line 1",
                "{}; the field master is missing",
                "{\"master\":null}; the field master is missing",
                "{\"master\":3306}; the field master should be text",
                "{\"master\":\"db1:1\",\"forced\":true}; unknown field forced",
                "{\"master\":\"db1\"}; the field master: 'db1' is not host:port",
                "{\"master\":\"db1:0\"}; the field master: port 0 is not between 1 and 65535",
                "{\"master\":\"db1:65536\"}; the field master: port 65536 is not between",
                "{\"master\":\"db\\u0000:1\"}; the field master: 'db?' is neither a host name nor an address"
            })
    void when_the_body_is_invalid_then_it_is_400_and_names_the_error(String body, String detail) {
        expect(node.client.call("PUT", "/v1/clusters/orders", body), 400, detail);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    clusters/a/failover   | 'dryRun':null              | the field dryRun should be true or false
                    clusters/a/failover   | 'force':'true'             | the field force should be true or false
                    clusters/a/failover   | 'force':1                  | the field force should be true or false
                    clusters/a/failover   | 'maxLostTransactions':'1'  | should be a whole number from 0
                    clusters/a/failover   | 'maxLostTransactions':1e30 | should be a whole number from 0
                    clusters/a/switchover | 'allowUsers':[1]           | each value of the field allowUsers should be text
                    discover              | 'servers':[null]           | each value of the field servers should be text
                    clusters/a/abort      | 'expectedPhase':0          | the field expectedPhase should be text
                    clusters/a/abort      | 'expectedId':1             | must be given together
                    clusters/a/doctor     | 'declaration':{'x':1}      | the field declaration has an unknown field x
                    clusters/a/doctor     | 'declaration':{'dataCentres':{'x':'dc1'}} | the field dataCentres: 'x' is not host:port
                    tokens                | 'name':'a','role':'boss'   | the field role should be read, write or admin, not 'boss'
                    tokens                | 'name':'a','role':'write','clusters':null | should be a list with values
                    tokens                | 'name':'a','role':'write','clusters':[]   | should be a list with values
                    """)
    void when_a_value_does_not_fit_its_field_then_it_is_not_converted(String path, String fields, String detail) {
        expect(node.client.call("POST", "/v1/" + path, "{" + fields.replace('\'', '"') + "}"), 400, detail);
    }

    /** As an empty list, it would allow the promotion of the very server that the operator has excluded. */
    @Test
    void when_a_list_of_servers_is_one_string_then_it_is_rejected() {
        node.state.setMaster("billing", "db1:1");
        String body = "{\"addServers\":[\"db1:1\",\"db2:1\"],\"autoFailover\":true,\"noPromote\":\"db2:1\"}";
        expect(node.client.call("PATCH", "/v1/clusters/billing", body), 400, "the field noPromote should be a list");
    }

    @Test
    void when_a_field_of_a_failover_is_invalid_then_it_is_named() {
        String path = "/v1/clusters/orders/master";
        expect(node.client.call("PUT", path, "{\"expected\":\"db1:1\"}"), 400, "the field master is missing");
        expect(
                node.client.call("PUT", path, "{\"master\":\"db1:1\",\"expected\":\"x\"}"),
                400,
                "the field expected: 'x' is not host:port");
        String reason = "r".repeat(1001);
        expect(
                node.client.call("PUT", path, "{\"master\":\"db1:1\",\"reason\":\"" + reason + "\"}"),
                400,
                "the field reason has more than 1000 characters");
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '`',
            value = {
                "a%20b, U+0020 at position 2",
                "%C3%BC!, '!' (U+0021) at position 2",
                "%F0%9F%98%80, (U+1F600) at position 1"
            })
    void when_an_alias_has_an_invalid_character_then_it_is_named(String alias, String named) {
        for (String[] each : new String[][] {
            {"PUT", "", "{\"master\":\"db1:1\"}"}, {"PUT", "/master", "{\"master\":\"db1:1\"}"},
            {"POST", "/submit", ""}, {"DELETE", "", ""}
        }) {
            expect(node.client.call(each[0], "/v1/clusters/" + alias + each[1], each[2]), 400, named);
        }
    }

    @Test
    void when_an_alias_is_too_long_then_its_length_is_named() {
        expect(
                node.client.call("PUT", "/v1/clusters/" + "a".repeat(129), "{\"master\":\"db1:1\"}"),
                400,
                "1 to 128 characters, not 129");
    }

    @ParameterizedTest
    @ValueSource(strings = {"zookeeper/x", "a%20b", "a/..%20/b"})
    void when_a_key_is_invalid_in_some_kind_of_store_then_it_is_400(String key) {
        expect(node.client.call("PUT", "/v1/kv/" + key, "{\"value\":\"1\"}"), 400, "key");
    }

    @Test
    void when_a_value_is_too_large_then_it_is_400_and_the_limit_is_named() {
        String value = "x".repeat(512 * 1024 + 1);
        expect(node.client.call("PUT", "/v1/kv/k", "{\"value\":\"" + value + "\"}"), 400, "the limit is 524288 bytes");
    }

    @Test
    void when_a_body_is_too_large_then_it_is_413() {
        expect(
                node.client.call("PUT", "/v1/kv/k", "x".repeat(1024 * 1024 + 1)),
                413,
                "the body is larger than 1048576 bytes");
    }

    @Test
    void when_the_method_is_not_supported_then_it_is_405_and_lists_the_supported_ones() {
        expect(
                node.client.call("POST", "/v1/clusters/orders", ""),
                405,
                "/v1/clusters/orders supports DELETE, GET, PATCH, PUT");
        expect(node.client.call("PATCH", "/v1/kv/a/b", ""), 405, "/v1/kv/a/b supports DELETE, GET, PUT");
        expect(node.client.call("DELETE", "/health/live", ""), 405, "supports GET");
        expect(node.client.call("POST", "/api/raft-snapshot", ""), 405, "supports GET");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/ui",
                "/ui/",
                "/ui/nosuch.js",
                "/v1",
                "/v2/node",
                "/v1/node/x",
                "/api",
                "/api/nosuch",
                "/V1/node",
                "/v1/clusters/a/b/c"
            })
    void when_the_path_is_unknown_then_it_is_404(String path) {
        expect(node.client.get(path), 404, "unknown path /");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "wait=some; wait=some is none of committed, local, quorum, all",
                "wait=; wait= is none of",
                "timeout=5; timeout=5 is not a duration, for example 750ms, 10s, 5m, 1h or 90d",
                "wait=all&timeout=-1s; timeout=-1s is not a duration",
                "wait=all&timeout=61s; timeout=61s is more than 60s"
            })
    void when_a_wait_parameter_is_invalid_then_it_is_named(String query, String detail) {
        expect(node.client.call("POST", "/v1/submit?" + query, ""), 400, detail);
        expect(node.client.call("PUT", "/v1/clusters/a?" + query, "{\"master\":\"db1:1\"}"), 400, detail);
        expect(node.client.call("DELETE", "/v1/clusters/a?" + query, ""), 400, detail);
        expect(node.client.call("PUT", "/v1/clusters/a/master?" + query, "{\"master\":\"db1:1\"}"), 400, detail);
        expect(node.client.call("POST", "/v1/clusters/a/submit?" + query, ""), 400, detail);
        expect(node.client.call("PUT", "/v1/kv/a?" + query, "{\"value\":\"1\"}"), 400, detail);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /v1/clusters/a%2Fb",
                "GET /v1/clusters/%zz",
                "GET /v1/clusters/%C3",
                "GET /v1/../health/live",
                "GET /v1/clusters/%2e%2e/x",
                "GET http://x:y/",
                "GET /v1//clusters",
                "GET /v1/clusters/a%25b",
                "GET /v1/clusters/a%0Ab",
                "GET /v1/kv/k%00",
                "GET /v1/kv?prefix=%zz"
            })
    void when_a_request_line_is_malformed_then_it_is_rejected_and_the_server_continues(String line) throws Exception {
        assertThat(node.client.raw(line)).matches("HTTP/1.1 4\\d\\d .*");
        assertThat(node.client.get("/health/live").status()).isEqualTo(200);
    }

    @Test
    void when_the_request_line_is_too_long_then_it_is_414() throws Exception {
        assertThat(node.client.raw("GET /v1/node?" + "x".repeat(20_000))).startsWith("HTTP/1.1 414 ");
    }

    /** With a pool, a malformed request rarely corrupts that of another connection. No test can force that race. */
    @Test
    void when_the_server_runs_then_its_connections_share_no_buffers() {
        assertThat(node).extracting("server.server.byteBufferPool").isSameAs(ByteBufferPool.NON_POOLING);
    }
}

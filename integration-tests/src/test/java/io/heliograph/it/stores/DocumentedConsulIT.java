package io.heliograph.it.stores;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Consul with the policy on its page, and with the strictest rules for listing keys. */
@Tag("standalone")
@Tag("stores")
class DocumentedConsulIT extends DocumentedStoreContract {

    private static final String ROOT = "8f2b1c60-4d2f-4f0e-9a55-0d6c7f1b3a01";
    private static final ObjectMapper JSON = new ObjectMapper();

    @AutoClose
    private final ConsulServer consul = ConsulServer.start(
            "dc1",
            FreePorts.next(),
            ROOT,
            List.of("acl { enabled = true enable_key_list_policy = true default_policy = \"deny\" tokens { master = \""
                    + ROOT + "\" } }"));

    private String policy;

    private static String policyWith(String moreRules) throws IOException {
        return JSON.writeValueAsString(Map.of("Name", "helio", "Rules", ConsulServer.documentedRules() + moreRules));
    }

    @Override
    Map<String, Object> prepare(Path secretFile) throws IOException {
        policy = "/v1/acl/policy/"
                + JSON.readTree(consul.call("PUT", "/v1/acl/policy", policyWith("")))
                        .path("ID")
                        .asText();
        Files.writeString(
                secretFile,
                JSON.readTree(consul.call("PUT", "/v1/acl/token", "{\"Policies\":[{\"Name\":\"helio\"}]}"))
                        .path("SecretID")
                        .asText());
        return Map.of("type", "consul", "url", consul.url(), "token-file", secretFile.toString());
    }

    @Override
    void put(String key, String value) {
        consul.put(key, value);
    }

    @Override
    String get(String key) {
        return consul.get(key).orElse("");
    }

    @Test
    void when_the_watch_is_denied_then_that_is_a_condition_until_it_is_permitted() throws IOException {
        consul.call("PUT", policy, policyWith("key \"team/flag\" { policy = \"write\" }"));
        node().put("/v1/kv/team/flag", Map.of("value", "on")).orThrow();
        try {
            assertWatchIsReported("HTTP 403");
        } finally {
            consul.call("PUT", policy, policyWith("key_prefix \"team/\" { policy = \"write\" }"));
        }
        await().atMost(SOON).until(this::lastError, String::isEmpty);
    }
}

package io.heliograph.it.stores;

import static org.awaitility.Awaitility.await;

import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.EtcdServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** etcd with the role on its page. */
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class DocumentedEtcdIT extends DocumentedStoreContract {

    @AutoClose
    private final EtcdServer etcd = EtcdServer.start();

    /** Creates the user {@code helio} with the documented role, and requires a login from now on. */
    static void addDocumentedUser(EtcdServer server, String password) {
        List<String> prefixes = Pattern.compile("grant-permission helio --prefix readwrite (\\S+)")
                .matcher(Documentation.block("docs/how-to/stores/etcd.md", "Grant the permissions"))
                .results()
                .map(grant -> grant.group(1))
                .toList();
        server.addUser("helio", password, prefixes.get(0));
        prefixes.stream().skip(1).forEach(prefix -> server.permit("helio", prefix));
        server.enableAuthentication();
    }

    @Override
    Map<String, Object> prepare(Path secretFile) throws IOException {
        addDocumentedUser(etcd, "secret");
        Files.writeString(secretFile, "secret");
        return Map.of(
                "type",
                "etcd",
                "endpoints",
                List.of(etcd.url()),
                "user",
                "helio",
                "password-file",
                secretFile.toString());
    }

    @Override
    void put(String key, String value) {
        etcd.put("/" + key, value);
    }

    @Override
    String get(String key) {
        return etcd.get("/" + key).orElse("");
    }

    @Test
    void when_the_watch_is_denied_then_that_is_a_condition_until_it_is_permitted() {
        etcd.permit("helio", "/team/flag");
        node().put("/v1/kv/team/flag", Map.of("value", "on")).orThrow();
        try {
            assertWatchIsReported("permission denied");
        } finally {
            etcd.permit("helio", "/team/");
        }
        await().atMost(SOON).until(this::lastError, String::isEmpty);
    }
}

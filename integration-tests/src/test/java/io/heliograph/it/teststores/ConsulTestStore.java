package io.heliograph.it.teststores;

import io.heliograph.it.daemon.Stores;
import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.it.watch.ConsulReader;
import io.heliograph.it.watch.KeyReader;
import io.heliograph.testing.FreePorts;
import java.net.URI;
import java.util.List;
import java.util.Map;

/** A Consul with ACLs; the anonymous token has all permissions until a test restricts it. */
public final class ConsulTestStore implements TestStore {
    private static final String MANAGEMENT_TOKEN = "6f0f1a4e-0b5d-4f5e-9d0a-3c1f7f1b2a90";
    private static final String ACL =
            "acl { enabled = true default_policy = \"allow\" tokens { master = \"" + MANAGEMENT_TOKEN + "\" } }";

    private final String name;
    private final ConsulServer server;

    public ConsulTestStore(String name) {
        this.name = name;
        this.server = ConsulServer.start(name, FreePorts.next(), MANAGEMENT_TOKEN, List.of(ACL));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public RealServer server() {
        return server;
    }

    @Override
    public int port() {
        return URI.create(server.url()).getPort();
    }

    @Override
    public Map<String, Object> config(int throughPort) {
        Map<String, Object> store = Stores.consul(name, server);
        store.put("url", "http://127.0.0.1:" + throughPort);
        return store;
    }

    @Override
    public KeyReader reader(String head) {
        return new ConsulReader(server, head);
    }

    @Override
    public List<BackupEntry> backup() {
        return server.entries("").entrySet().stream()
                .map(each -> new BackupEntry(
                        each.getKey(), each.getValue().value(), each.getValue().flags()))
                .toList();
    }

    @Override
    public void overwrite(List<BackupEntry> backup) {
        backup.forEach(entry -> server.put(entry.path(), entry.value(), entry.revision()));
    }

    @Override
    public void wipe() {
        server.deleteAll();
    }

    @Override
    public void close() {
        server.close();
    }
}

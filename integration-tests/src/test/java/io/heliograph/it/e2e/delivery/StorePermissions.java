package io.heliograph.it.e2e.delivery;

import io.heliograph.it.servers.ConsulServer;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.teststores.NodeWithAllStores;
import io.heliograph.it.teststores.TestStore;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;

/** Revokes and grants the daemon's permissions in the stores of a {@link NodeWithAllStores}. */
final class StorePermissions {
    private static final String ACCOUNT = "daemon";
    private static final String PASSWORD = "daemon-only-for-tests";
    private static final String ANONYMOUS = "/v1/acl/token/00000000-0000-0000-0000-000000000002";
    private static final String POLICY =
            "{\"Name\":\"read-only\",\"Rules\":\"key_prefix \\\"\\\" { policy = \\\"read\\\" }\"}";

    private StorePermissions() {}

    /** Gives the daemon an ordinary account in the databases: an administrator's privileges cannot be revoked. */
    static void useUnprivilegedAccount(String store, Map<String, Object> config) {
        List<String> statements = switch (store) {
            case "maria" ->
                List.of(
                        "create user " + ACCOUNT + " identified by '" + PASSWORD + "'",
                        "grant all on heliograph.* to " + ACCOUNT);
            case "pg" ->
                List.of(
                        "create role " + ACCOUNT + " login password '" + PASSWORD + "'",
                        "grant all on schema public to " + ACCOUNT);
            default -> List.of();
        };
        if (!statements.isEmpty()) {
            run(config, statements);
            config.put("user", ACCOUNT);
            config.put("password", PASSWORD);
        }
    }

    /** Revokes the daemon's write permission (in databases also read), or grants it again. */
    static void setDenied(NodeWithAllStores stores, String store, String alias, boolean denied) {
        switch (store) {
            case "consul" -> denyConsul((ConsulServer) stores.store(store).server(), denied);
            case "zk" -> denyZooKeeper(stores.store(store), alias, denied);
            case "maria" ->
                run(
                        stores,
                        store,
                        denied
                                ? List.of("revoke all on heliograph.* from " + ACCOUNT, "kill user " + ACCOUNT)
                                : List.of("grant all on heliograph.* to " + ACCOUNT));
            default ->
                run(stores, store, List.of("alter table kv_store owner to " + (denied ? "heliograph" : ACCOUNT)));
        }
    }

    /** Makes a database reject writes from ordinary accounts, or accept them again. */
    static void setReadOnly(NodeWithAllStores stores, String store, boolean readOnly) {
        String value = readOnly ? "on" : "off";
        run(
                stores,
                store,
                store.equals("maria")
                        ? List.of("set global read_only = " + value)
                        : List.of(
                                "alter role " + ACCOUNT + " set default_transaction_read_only = " + value,
                                "select pg_terminate_backend(pid) from pg_stat_activity where usename = '" + ACCOUNT
                                        + "'"));
    }

    /** Changes the anonymous token, which the daemon uses. */
    private static void denyConsul(ConsulServer consul, boolean denied) {
        if (denied && !consul.call("GET", "/v1/acl/policies", "").contains("\"read-only\"")) {
            consul.call("PUT", "/v1/acl/policy", POLICY);
        }
        consul.call("PUT", ANONYMOUS, denied ? "{\"Policies\":[{\"Name\":\"read-only\"}]}" : "{\"Policies\":[]}");
    }

    /** Keeps the admin permission, to undo the change. */
    private static void denyZooKeeper(TestStore store, String alias, boolean denied) {
        List<ACL> acl = denied ? List.of(new ACL(Perms.READ | Perms.ADMIN, Ids.ANYONE_ID_UNSAFE)) : Ids.OPEN_ACL_UNSAFE;
        try (CuratorFramework client =
                CuratorFrameworkFactory.newClient("127.0.0.1:" + store.port(), new RetryNTimes(20, 500))) {
            client.start();
            for (String path : List.of("/heliograph/fence/mysql/master/" + alias, "/mysql/master/" + alias)) {
                client.setACL().withACL(acl).forPath(path);
            }
        } catch (Exception e) {
            throw new IllegalStateException("cannot change the ACL of " + alias, e);
        }
    }

    private static void run(NodeWithAllStores stores, String store, List<String> statements) {
        TestStore database = stores.store(store);
        run(database.config(database.port()), statements);
    }

    private static void run(Map<String, Object> administrator, List<String> statements) {
        String url = String.valueOf(administrator.get("url"));
        try (Connection connection = Jdbc.connect(
                        url, String.valueOf(administrator.get("user")), String.valueOf(administrator.get("password")));
                Statement statement = connection.createStatement()) {
            for (String each : statements) {
                statement.execute(each);
            }
        } catch (SQLException e) {
            throw new IllegalStateException(
                    "cannot run " + statements + " on port "
                            + URI.create(url.substring("jdbc:".length())).getPort(),
                    e);
        }
    }
}

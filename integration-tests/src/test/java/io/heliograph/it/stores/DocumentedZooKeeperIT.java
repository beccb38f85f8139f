package io.heliograph.it.stores;

import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.ZooKeeperServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.cli.AclParser;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;

/** ZooKeeper with a read-only root, and the ACL on its page. */
@Tag("standalone")
@Tag("stores")
@Tag("current-servers")
class DocumentedZooKeeperIT extends DocumentedStoreContract {

    private static final String LOGIN = "helio:secret";
    private static final String ROOT = "/orders";

    @AutoClose
    private final ZooKeeperServer server = ZooKeeperServer.start();

    @AutoClose
    private final CuratorFramework client = CuratorFrameworkFactory.builder()
            .connectString(server.connectString())
            .authorization("digest", LOGIN.getBytes(StandardCharsets.UTF_8))
            .retryPolicy(new RetryOneTime(500))
            .build();

    @Override
    Map<String, Object> prepare(Path secretFile) throws Exception {
        String acl = Pattern.compile("setAcl \\S+ (\\S+)")
                .matcher(Documentation.block("docs/how-to/stores/zookeeper.md", "zkCli.sh"))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        client.start();
        client.create()
                .withACL(AclParser.parse(
                        acl.replace("helio:DIGEST", DigestAuthenticationProvider.generateDigest(LOGIN))))
                .forPath(ROOT);
        client.setACL().withACL(AclParser.parse("world:anyone:r")).forPath("/");
        Files.writeString(secretFile, LOGIN);
        return Map.of(
                "type", "zookeeper", "connect", server.connectString() + ROOT, "auth-file", secretFile.toString());
    }

    @Override
    void put(String key, String value) throws Exception {
        client.create().orSetData().forPath(ROOT + "/" + key, value.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    String get(String key) throws Exception {
        return new String(client.getData().forPath(ROOT + "/" + key), StandardCharsets.UTF_8);
    }
}

package io.heliograph.it.teststores;

import io.heliograph.it.servers.ConsulServer.Stored;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;

/** Reads whole write sets from a ZooKeeper. */
public final class ZooKeeperTree implements AutoCloseable {

    static final String FENCES = "/heliograph/fence/";

    private final CuratorFramework client;

    public ZooKeeperTree(String connectString) {
        client = CuratorFrameworkFactory.newClient(connectString, 10_000, 5_000, new RetryNTimes(20, 500));
        client.start();
    }

    CuratorFramework client() {
        return client;
    }

    /**
     * The key {@code head} and all below it at one moment, with the revision in the fence as flags. Every write changes
     * the fence, so the keys are consistent if the fence is the same before and after they are read.
     */
    public Map<String, Stored> entries(String head) throws Exception {
        while (true) {
            Stat before = new Stat();
            long revision = fence(head, before);
            Map<String, Stored> found = new TreeMap<>();
            collect("/" + head, revision, found);
            Stat after = new Stat();
            if (fence(head, after) == revision && before.getVersion() == after.getVersion()) {
                return found;
            }
        }
    }

    private long fence(String head, Stat stat) throws Exception {
        try {
            return Long.parseLong(text(client.getData().storingStatIn(stat).forPath(FENCES + head)));
        } catch (KeeperException.NoNodeException e) {
            return 0;
        }
    }

    private void collect(String path, long revision, Map<String, Stored> found) throws Exception {
        try {
            byte[] data = client.getData().forPath(path);
            if (data != null) {
                found.put(path.substring(1), new Stored(text(data), revision, 0));
            }
            for (String child : client.getChildren().forPath(path)) {
                collect(path + "/" + child, revision, found);
            }
        } catch (KeeperException.NoNodeException e) {
            // deleted meanwhile, or never there
        }
    }

    static String text(byte[] data) {
        return new String(data, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        client.close();
    }
}

package io.heliograph.daemon.http;

import io.heliograph.kv.StoreResult.Unavailable;
import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Three nodes with a store each. dc1 leads; the others apply its writes at once. */
public final class Trio implements AutoCloseable {

    public final TestNode dc1;
    public final TestNode dc2;
    public final TestNode dc3;

    public Trio() throws IOException {
        this(Set.of());
    }

    /**
     * @param withLogin ids of the nodes that can log in to MySQL servers
     */
    public Trio(Set<String> withLogin) throws IOException {
        Map<String, Integer> ports = Map.of("dc1", FreePorts.next(), "dc2", FreePorts.next(), "dc3", FreePorts.next());
        dc1 = withLogin.contains("dc1") ? TestNode.withLogin("dc1", ports) : new TestNode("dc1", ports);
        dc2 = withLogin.contains("dc2") ? TestNode.withLogin("dc2", ports) : new TestNode("dc2", ports);
        dc3 = withLogin.contains("dc3") ? TestNode.withLogin("dc3", ports) : new TestNode("dc3", ports);
        TestNode.connect(dc1, dc2, dc3);
    }

    /** Starts the delivery on all nodes. */
    public Trio open() {
        for (TestNode node : List.of(dc1, dc2, dc3)) {
            node.delivery.open();
        }
        return this;
    }

    /** Sets a master in the state of all nodes. */
    public void setMaster(String alias, String master) {
        for (TestNode node : List.of(dc1, dc2, dc3)) {
            node.state.setMaster(alias, master);
        }
    }

    public static void takeDown(TestNode node) {
        node.store.respondWith((store, set) -> new Unavailable("down"));
    }

    @Override
    public void close() {
        dc1.close();
        dc2.close();
        dc3.close();
    }
}

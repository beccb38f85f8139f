package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Fences;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.zookeeper.data.ACL;

/**
 * Paths of the nodes for keys, fences and owner, and the ACL with which they are created.
 *
 * @param root path above all nodes of the store, empty for none
 * @param acl ACL for new nodes
 */
record ZnodePaths(String root, List<ACL> acl) {

    /** ZooKeeper's own top-level node. */
    private static final String SYSTEM = "zookeeper";

    ZnodePaths {
        acl = List.copyOf(acl);
    }

    String value(String key) {
        return root + "/" + key;
    }

    /** The key of a node; empty for a node that holds none. */
    Optional<String> key(String path) {
        String key = path.startsWith(root + "/") ? path.substring(root.length() + 1) : "";
        return key.isEmpty() || isReserved(key) ? Optional.empty() : Optional.of(key);
    }

    String fence(String head) {
        return root + "/" + Fences.fenceKey(head);
    }

    /** The parent of all fences. */
    String fences() {
        return root + "/" + Fences.FENCES;
    }

    String owner() {
        return root + "/" + Owner.KEY;
    }

    /** The node above all keys. */
    String top() {
        return root.isEmpty() ? "/" : root;
    }

    /** Whether a key belongs to Heliograph's or ZooKeeper's own data. */
    boolean isReserved(String key) {
        return Limits.isReserved(key) || (root.isEmpty() && isWithin(key, SYSTEM));
    }

    /** The ancestors of {@code path}, topmost first. */
    static List<String> above(String path) {
        List<String> above = new ArrayList<>();
        for (int slash = path.indexOf('/', 1); slash > 0; slash = path.indexOf('/', slash + 1)) {
            above.add(path.substring(0, slash));
        }
        return above;
    }

    private static boolean isWithin(String key, String tree) {
        return key.equals(tree) || key.startsWith(tree + "/");
    }
}

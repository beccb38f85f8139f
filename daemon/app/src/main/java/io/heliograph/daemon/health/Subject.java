package io.heliograph.daemon.health;

/**
 * What has a problem.
 *
 * @param name the alias of a cluster, or the id of a node
 * @param store one of that node's stores; empty for the node itself, and for the other types
 */
public record Subject(Type type, String name, String store) {

    public static final Subject GROUP = new Subject(Type.GROUP, "The group", "");

    /** A store belongs to its node. */
    public enum Type {
        GROUP,
        NODE,
        CLUSTER
    }

    public static Subject cluster(String alias) {
        return new Subject(Type.CLUSTER, alias, "");
    }

    public static Subject node(String id) {
        return store(id, "");
    }

    public static Subject store(String node, String store) {
        return new Subject(Type.NODE, node, store);
    }

    /** Such as {@code orders}, {@code dc1} or {@code dc1/consul}. */
    @Override
    public String toString() {
        return store.isEmpty() ? name : name + "/" + store;
    }
}

package io.heliograph.command;

import io.heliograph.kv.Revision;
import org.jspecify.annotations.Nullable;

/**
 * An external store that a node has, or had, in its configuration. The node, the name and the type identify it.
 *
 * @param dataCentre of the node
 * @param standbyFor {@code NODE/STORE} if the node is the standby writer of that store; otherwise null
 * @param confirmed the store has confirmed every change of master up to this revision
 * @param isMissing whether it has disappeared from the node's configuration
 */
public record KnownStore(
        String node,
        String dataCentre,
        String name,
        String type,
        @Nullable String standbyFor,
        Revision confirmed,
        boolean isMissing) {

    /**
     * Identifies a store among all the nodes that write it.
     *
     * @param owner the id of its primary writer, or the name of a Consul datacenter
     * @param name as on its primary writer; empty for a Consul datacenter, which each node reaches through its agent
     */
    public record Target(String owner, String name, String type) {}

    public Target target() {
        String path = standbyFor == null ? path() : standbyFor;
        int slash = path.indexOf('/');
        return path.contains("@")
                ? new Target(path.substring(path.indexOf('@') + 1), "", type)
                : new Target(path.substring(0, slash), path.substring(slash + 1), type);
    }

    /** Such as {@code dc1/consul}. */
    public String path() {
        return node + "/" + name;
    }

    public boolean isSameAs(KnownStore other) {
        return node.equals(other.node) && name.equals(other.name) && type.equals(other.type);
    }

    /** Raises {@link #confirmed}, but never lowers it. */
    public KnownStore withConfirmed(Revision atLeast) {
        return atLeast.isNewerThan(confirmed)
                ? new KnownStore(node, dataCentre, name, type, standbyFor, atLeast, isMissing)
                : this;
    }

    public KnownStore asMissing() {
        return new KnownStore(node, dataCentre, name, type, standbyFor, confirmed, true);
    }
}

package io.heliograph.command;

import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An external store that a node has, or had, in its configuration. The node, the name and the type identify it.
 *
 * @param dataCentre of the node
 * @param standbyFor {@code NODE/STORE} if the node is the standby writer of that store; otherwise null
 * @param confirmed the store has confirmed every change of master up to this revision, except for its lapses
 * @param lapses by alias
 * @param isMissing whether it has disappeared from the node's configuration
 */
public record KnownStore(
        String node,
        String dataCentre,
        String name,
        String type,
        @Nullable String standbyFor,
        Revision confirmed,
        Map<String, Lapse> lapses,
        boolean isMissing) {

    public KnownStore {
        lapses = Collections.unmodifiableMap(new TreeMap<>(lapses));
    }

    /** A store that has confirmed nothing. */
    public KnownStore(String node, String dataCentre, String name, String type, @Nullable String standbyFor) {
        this(node, dataCentre, name, type, standbyFor, Revision.NONE, Map.of(), false);
    }

    /**
     * A cluster whose master the store has rejected, or has lost again.
     *
     * @param held the newest revision of the cluster that the store has accepted
     * @param read the address that was last read from the head key; null for none
     */
    public record Lapse(Revision held, @Nullable HostPort read) {}

    /**
     * Identifies a store among all the nodes that write it.
     *
     * @param location the id of its primary writer, or the name of a Consul datacenter
     * @param name as in the primary writer's configuration
     */
    public record Target(String location, String name, String type) {}

    public Target target() {
        String path = standbyFor == null ? path() : standbyFor;
        int slash = path.indexOf('/');
        int at = path.indexOf('@');
        return at >= 0
                ? new Target(path.substring(at + 1), path.substring(slash + 1, at), type)
                : new Target(path.substring(0, slash), path.substring(slash + 1), type);
    }

    /** Such as {@code dc1/consul}. */
    public String path() {
        return node + "/" + name;
    }

    public boolean isSameAs(KnownStore other) {
        return node.equals(other.node) && name.equals(other.name) && type.equals(other.type);
    }

    /** The newest revision of a cluster that the store is known to have accepted. */
    public Revision held(String alias) {
        Lapse lapse = lapses.get(alias);
        return lapse == null ? confirmed : lapse.held();
    }

    public KnownStore withConfirmed(Revision next, Map<String, Lapse> except) {
        return new KnownStore(node, dataCentre, name, type, standbyFor, next, except, isMissing);
    }

    public KnownStore asMissing() {
        return new KnownStore(node, dataCentre, name, type, standbyFor, confirmed, lapses, true);
    }
}

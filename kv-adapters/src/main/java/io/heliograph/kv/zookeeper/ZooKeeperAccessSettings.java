package io.heliograph.kv.zookeeper;

import java.util.List;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.Nullable;

/**
 * Login, ACL and TLS settings for a ZooKeeper ensemble.
 *
 * @param login {@code user:password}, null for none
 * @param isSasl whether to log in with SASL (DIGEST-MD5) instead of ZooKeeper's digest scheme
 * @param ours whether new znodes are writable only for {@code login} and readable for all others; if false, they are
 *     writable for everyone. Existing nodes keep their ACL
 * @param tls null for connections without TLS
 */
public record ZooKeeperAccessSettings(
        @Nullable String login,
        boolean isSasl,
        boolean ours,
        @Nullable ZooKeeperTlsSettings tls) {

    /** No login, nodes that are writable for everyone, no TLS. */
    public static final ZooKeeperAccessSettings OPEN = new ZooKeeperAccessSettings(null, false, null);

    /**
     * @throws IllegalArgumentException when the login is not {@code user:password}, or is required by {@code ours} and
     *     missing; the message does not contain the login
     */
    public ZooKeeperAccessSettings {
        if (login != null && !login.matches("[^:\\s]+:\\S+")) {
            throw new IllegalArgumentException("a login is one line user:password, without spaces");
        }
        if (login == null && ours) {
            throw new IllegalArgumentException("nodes that are writable only for the login need a login");
        }
    }

    /** With the digest scheme. */
    public ZooKeeperAccessSettings(@Nullable String login, boolean ours, @Nullable ZooKeeperTlsSettings tls) {
        this(login, false, ours, tls);
    }

    /** The ACL for new nodes. */
    List<ACL> nodes() {
        if (!ours) {
            return ZooDefs.Ids.OPEN_ACL_UNSAFE;
        }
        return List.of(
                new ACL(ZooDefs.Perms.ALL, ZooDefs.Ids.AUTH_IDS),
                new ACL(ZooDefs.Perms.READ, ZooDefs.Ids.ANYONE_ID_UNSAFE));
    }

    /** Leaves out the login. */
    @Override
    public String toString() {
        return "ZooKeeperAccessSettings[isSasl=" + isSasl + ", ours=" + ours + ", tls=" + tls + "]";
    }
}

package io.heliograph.kv.zookeeper;

import java.util.Arrays;
import java.util.List;

/**
 * A parsed ZooKeeper connect string.
 *
 * @param servers each with its port
 * @param root path above all nodes of the store, without a trailing slash; empty for none
 */
record ConnectString(List<String> servers, String root) {

    private static final String DEFAULT_PORT = ":2181";

    ConnectString {
        servers = List.copyOf(servers);
    }

    /**
     * @throws IllegalArgumentException when there is no server, or when a port or the path is invalid
     */
    static ConnectString parse(String text) {
        int slash = text.indexOf('/');
        String hosts = slash < 0 ? text : text.substring(0, slash);
        String root = slash < 0 ? "" : text.substring(slash).replaceAll("/+$", "");
        if (root.contains("//")) {
            throw new IllegalArgumentException("not a ZooKeeper path: '" + root + "'");
        }
        if (root.contains(",")) {
            throw new IllegalArgumentException("the path '" + root
                    + "' has a comma; write the path once, after the last server, as in zk1,zk2/path");
        }
        List<String> servers = Arrays.stream(hosts.split(",", -1))
                .map(String::strip)
                .map(ConnectString::withPort)
                .toList();
        return new ConnectString(servers, root);
    }

    /** Whether a server is given as an IP address. */
    boolean hasAddress() {
        return servers.stream().anyMatch(server -> server.startsWith("[") || server.matches("[0-9.]+:[0-9]+"));
    }

    /** The servers in the format of ZooKeeper's client, without the path. */
    String hosts() {
        return String.join(",", servers);
    }

    private static String withPort(String server) {
        int colon = server.lastIndexOf(':');
        // colons inside of brackets belong to an IPv6 address
        boolean hasPort = colon > server.lastIndexOf(']');
        String host = hasPort ? server.substring(0, colon) : server;
        String port = hasPort ? server.substring(colon) : DEFAULT_PORT;
        if (host.isEmpty() || !port.matches(":[0-9]{1,5}")) {
            throw new IllegalArgumentException("not a ZooKeeper server: '" + server + "'; write host or host:port");
        }
        return host + port;
    }
}

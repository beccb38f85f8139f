package io.heliograph.failover.db.client;

import static io.heliograph.failover.db.client.ServerSession.quoted;

import io.heliograph.failover.db.Inspection;
import io.heliograph.net.HostPort;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Looks up on a master whether the servers of its cluster have replication accounts. It tests no password. */
public final class ReplicationAccounts {

    private final AdminSession admin;

    ReplicationAccounts(AdminSession admin) {
        this.admin = admin;
    }

    /** See {@link Inspection.ReadMissingAccounts}. */
    Map<HostPort, String> missing(@Nullable ReplicationLogin login, Inspection.ReadMissingAccounts read)
            throws ServerError, IOException {
        if (login == null) {
            return read.servers().stream()
                    .collect(Collectors.toMap(server -> server, server -> "this node lacks topology.replication"));
        }
        Map<HostPort, List<String>> clients = clientAddresses(read.servers(), read.connected(), replicaHosts());
        Map<HostPort, String> missing = new LinkedHashMap<>();
        for (Map.Entry<HostPort, List<String>> client : clients.entrySet()) {
            for (String address : client.getValue()) {
                if (!exists(login.user(), client.getKey(), address)) {
                    missing.put(
                            client.getKey(), login.user() + " from " + address + " has no account that may replicate");
                }
            }
        }
        return missing;
    }

    /** The IP addresses or host names from which the master's replicas are connected. */
    public List<String> replicaHosts() throws ServerError, IOException {
        return admin.run(DatabaseProbe.MYSQL_REPLICA_HOSTS + " limit 100").stream()
                .map(row -> row.getOrDefault("client", ""))
                .toList();
    }

    /**
     * The IP addresses from which each server may connect to the others: usually its own. If the master sees a
     * replica come from elsewhere, because of NAT or a second interface, that replica gets every address that
     * belongs to no server.
     *
     * @param connected the servers that receive from the master
     * @param replicaHosts see {@link #replicaHosts}
     * @return an empty list for a server whose name cannot be resolved
     */
    public static Map<HostPort, List<String>> clientAddresses(
            List<HostPort> servers, Set<HostPort> connected, List<String> replicaHosts) {
        Map<HostPort, List<String>> addresses = new LinkedHashMap<>();
        for (HostPort server : servers) {
            // Linux connects from 127.0.0.1, whichever loopback address the server listens on
            addresses.put(
                    server,
                    resolve(server.host())
                            .map(ip -> ip.startsWith("127.") ? "127.0.0.1" : ip)
                            .toList());
        }
        List<String> seen = replicaHosts.stream()
                .distinct()
                .flatMap(ReplicationAccounts::resolve)
                .toList();
        List<String> unexplained = seen.stream()
                .filter(ip -> !addresses.containsValue(List.of(ip)))
                .toList();
        addresses.replaceAll(
                (server, own) -> connected.contains(server) && !unexplained.isEmpty() && Collections.disjoint(own, seen)
                        ? unexplained
                        : own);
        return addresses;
    }

    /**
     * Whether this user has an account with the {@code REPLICATION SLAVE} privilege for a server.
     *
     * @param address one of its {@link #clientAddresses}
     * @throws ServerError if this node's user may not list the accounts
     */
    public boolean exists(String user, HostPort server, String address) throws ServerError, IOException {
        List<String> names =
                resolve(server.host()).anyMatch(address::equals) ? List.of(address, server.host()) : List.of(address);
        // a host is a pattern, or a network with a netmask or a prefix length (MySQL manual, "Specifying Account
        // Names")
        String matches = names.stream()
                .map(name ->
                        ("? like host or host like '%/%' and inet_aton(substring_index(host, '/', 1)) = inet_aton(?)"
                                        + " & if(host like '%/%.%', inet_aton(substring_index(host, '/', -1)),"
                                        + " ~0 << (32 - substring_index(host, '/', -1)))")
                                .replace("?", "'" + quoted(name) + "'"))
                .collect(Collectors.joining(" or "));
        return admin
                .run("select repl_slave_priv as granted from mysql.user where user = '" + quoted(user) + "' and ("
                        + matches + ")")
                .stream()
                .anyMatch(row -> "Y".equals(row.get("granted")));
    }

    /** The host's IP address; empty if it cannot be resolved. */
    public static Stream<String> resolve(String host) {
        try {
            return Stream.of(NetUtil.toAddressString(InetAddress.getByName(host)));
        } catch (UnknownHostException e) {
            return Stream.empty();
        }
    }
}

package io.heliograph.command;

import io.heliograph.kv.Entry;
import io.heliograph.net.HostPort;
import java.util.List;

/**
 * Master of a database cluster, with the IP addresses that the proposing node resolved before it appended the command.
 *
 * @param address {@code host:port} of the database server
 * @param ipv4 its IPv4 address, empty if it has none or could not be resolved
 * @param ipv6 its IPv6 address, empty likewise
 */
public record Master(HostPort address, String ipv4, String ipv6) {

    /**
     * Returns the entries that publish this master, head first.
     *
     * @param prefix key prefix without a trailing slash, for example {@code mysql/master}
     * @param alias alias of the cluster
     */
    public List<Entry> entries(String prefix, String alias) {
        String head = prefix + "/" + alias;
        return List.of(
                new Entry(head, address.toString()),
                new Entry(head + "/hostname", address.host()),
                new Entry(head + "/port", Integer.toString(address.port())),
                new Entry(head + "/ipv4", ipv4),
                new Entry(head + "/ipv6", ipv6));
    }
}

package io.heliograph.daemon.init;

import static io.heliograph.core.config.TokensFile.quoted;

import io.heliograph.kv.Owner;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.etcd.EtcdSettings;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One {@code --store} of {@code heliograph init}.
 *
 * @param node id of the node that has the store; null for every node
 * @param type also the name of the store
 * @param address the YAML key with the store's address, and its value
 */
public record InitialStore(@Nullable String node, String type, String address) {

    private static final Pattern FORMAT = Pattern.compile("(?:([^=:]+)=)?(consul|zookeeper|etcd)(?::(\\p{Graph}+))?");

    /**
     * Parses {@code [NODE=]TYPE[:ADDRESS]}. The default address is the type's usual port on the node's own machine.
     *
     * @throws IllegalArgumentException with one line that names the problem
     */
    static InitialStore parse(String text) {
        Matcher matcher = FORMAT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "--store should be consul, zookeeper or etcd, optionally with a node and an address, as in dc1=zookeeper:zk1,zk2");
        }
        String type = matcher.group(2);
        try {
            return new InitialStore(matcher.group(1), type, address(type, matcher.group(3)));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--store " + type + ": " + e.getMessage(), e);
        }
    }

    /** Creates the settings of the adapter only to validate the address. */
    private static String address(String type, @Nullable String given) {
        Owner owner = new Owner("placeholder");
        Duration timeout = Duration.ofSeconds(1);
        if (type.equals("consul")) {
            String url = Objects.requireNonNullElse(given, "http://127.0.0.1:8500");
            return "url: " + quoted(new ConsulSettings(type, owner, url, null, timeout).url());
        } else if (type.equals("zookeeper")) {
            String servers = Objects.requireNonNullElse(given, "127.0.0.1:2181");
            return "connect: "
                    + quoted(new ZooKeeperSettings(type, owner, servers, ZooKeeperAccessSettings.OPEN, timeout)
                            .connect());
        }
        List<String> urls = List.of(
                Objects.requireNonNullElse(given, "http://127.0.0.1:2379").split(",", -1));
        EtcdSettings.checkEndpoints(urls);
        return urls.stream().map(url -> quoted(url)).collect(Collectors.joining(", ", "endpoints: [", "]"));
    }

    boolean belongsTo(String id) {
        return node == null || node.equals(id);
    }

    /** The item of the list {@code stores}. */
    String line() {
        return "- { name: " + type + ", type: " + type + ", " + address + " }\n";
    }
}

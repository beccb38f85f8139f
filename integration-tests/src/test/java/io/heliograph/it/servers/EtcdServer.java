package io.heliograph.it.servers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A member of an etcd cluster. This class uses etcd's JSON gateway, and so shares no code with the adapter. */
public final class EtcdServer extends RealServer {
    private static final String LOOPBACK = "127.0.0.1";
    private static final String FENCES = "/heliograph/fence/";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String url;
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Patience.seconds(3))
            .build();
    private volatile String token = "";

    private EtcdServer(ServerHost host, String url) {
        super("etcd", host);
        this.url = url;
    }

    /** Starts a cluster of one member, and waits until it accepts writes. */
    public static EtcdServer start() {
        return startAt(List.of(), LOOPBACK);
    }

    /**
     * As {@link #start}, at another address.
     *
     * @param commandPrefix put before the command line, for example to enter a network namespace
     */
    public static EtcdServer startAt(List<String> commandPrefix, String address) {
        return started(List.of(member(commandPrefix, address, "", FreePorts.next(), List.of())))
                .get(0);
    }

    /**
     * As {@link #start}, with a second port that needs TLS and a client certificate.
     *
     * @param tls a directory from {@link Certificates#issue}
     */
    public static EtcdServer startWithTls(int tlsPort, Path tls) {
        List<String> options = List.of(
                "--cert-file=" + tls.resolve("node.pem"),
                "--key-file=" + tls.resolve("node.key"),
                "--trusted-ca-file=" + tls.resolve("ca.pem"));
        return started(List.of(
                        member(List.of(), LOOPBACK, ",https://" + LOOPBACK + ":" + tlsPort, FreePorts.next(), options)))
                .get(0);
    }

    /** Starts the members of one cluster, and waits until it accepts writes. */
    public static List<EtcdServer> startCluster(int size) {
        List<Integer> peers =
                IntStream.range(0, size).mapToObj(unused -> FreePorts.next()).toList();
        String all =
                peers.stream().map(port -> "m" + port + "=" + peerUrl(port)).collect(Collectors.joining(","));
        return started(peers.stream()
                .map(port -> member(List.of(), LOOPBACK, "", port, List.of("--initial-cluster=" + all)))
                .toList());
    }

    private static List<EtcdServer> started(List<EtcdServer> members) {
        members.forEach(RealServer::launch);
        members.forEach(RealServer::awaitReady);
        return members;
    }

    private static String peerUrl(int port) {
        return "http://" + LOOPBACK + ":" + port;
    }

    private static EtcdServer member(
            List<String> commandPrefix, String address, String moreUrls, int peerPort, List<String> options) {
        String url = "http://" + address + ":" + FreePorts.next();
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of(
                ServerBinaries.etcd()
                        .orElseThrow(() -> ServerBinaries.missing("etcd"))
                        .toString(),
                "--name=m" + peerPort,
                "--listen-client-urls=" + url + moreUrls,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=" + peerUrl(peerPort),
                "--initial-advertise-peer-urls=" + peerUrl(peerPort),
                "--initial-cluster=m" + peerPort + "=" + peerUrl(peerPort)));
        command.addAll(options);
        return new EtcdServer(new ProcessHost(TestDirectory.create("etcd"), command), url);
    }

    /** Whether this machine has etcd. */
    public static boolean isInstalled() {
        return ServerBinaries.etcd().isPresent();
    }

    /** The client URL without TLS. */
    public String url() {
        return url;
    }

    public void put(String key, String value) {
        call("kv/put", Map.of("key", encode(key), "value", encode(value)));
    }

    public void delete(String key) {
        call("kv/deleterange", Map.of("key", encode(key)));
    }

    public void deleteAll() {
        call("kv/deleterange", range(""));
    }

    public Optional<String> get(String key) {
        return Optional.ofNullable(list(key).get(key));
    }

    /** All keys that start with the prefix, read at one moment. */
    public Map<String, String> list(String prefix) {
        Map<String, String> values = new TreeMap<>();
        call("kv/range", range(prefix))
                .path("kvs")
                .forEach(each -> values.put(decode(each.path("key")), decode(each.path("value"))));
        return values;
    }

    /**
     * Heliograph's keys in a store with the prefix {@code /}, read at one moment. The flags of each are the fence of
     * its write set.
     */
    public Map<String, Stored> entries(String prefix) {
        Map<String, String> all = list("/");
        Map<String, Stored> found = new TreeMap<>();
        all.forEach((stored, value) -> {
            String key = stored.substring(1);
            if (key.startsWith(prefix)) {
                String parent = key.substring(0, Math.max(0, key.lastIndexOf('/')));
                String fence = all.getOrDefault(FENCES + key, all.getOrDefault(FENCES + parent, "0"));
                found.put(key, new Stored(value, Long.parseLong(fence), 0));
            }
        });
        return found;
    }

    /** Creates a user with a role of the same name, which may read and write the keys with this prefix. */
    public void addUser(String name, String password, String prefix) {
        call("auth/user/add", Map.of("name", name, "password", password));
        call("auth/role/add", Map.of("name", name));
        call("auth/user/grant", Map.of("user", name, "role", name));
        permit(name, prefix);
    }

    /** Lets a role read and write the keys with this prefix, too. */
    public void permit(String role, String prefix) {
        Map<String, Object> permission = new TreeMap<>(range(prefix));
        permission.put("permType", "READWRITE");
        call("auth/role/grant", Map.of("name", role, "perm", permission));
        logInAgain();
    }

    /** Requires a login from now on. This class logs in as root. */
    public void enableAuthentication() {
        addUser("root", "root", "/");
        call("auth/enable", Map.of());
        logIn();
    }

    private void logInAgain() {
        if (!token.isEmpty()) {
            logIn();
        }
    }

    private void logIn() {
        token = "";
        token = call("auth/authenticate", Map.of("name", "root", "password", "root"))
                .path("token")
                .asText();
    }

    @Override
    boolean isReady() {
        if (!token.isEmpty()) {
            token = call("auth/authenticate", Map.of("name", "root", "password", "root"))
                    .path("token")
                    .asText();
        }
        delete("heliograph-is-ready");
        return true;
    }

    private static Map<String, Object> range(String prefix) {
        if (prefix.isEmpty()) {
            return Map.of("key", encode("\0"), "range_end", encode("\0"));
        }
        int last = prefix.length() - 1;
        return Map.of(
                "key",
                encode(prefix),
                "range_end",
                encode(prefix.substring(0, last) + (char) (prefix.charAt(last) + 1)));
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String decode(JsonNode field) {
        return new String(Base64.getDecoder().decode(field.asText("")), StandardCharsets.UTF_8);
    }

    private JsonNode call(String path, Map<String, Object> body) {
        try {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + "/v3/" + path))
                    .timeout(Patience.seconds(10))
                    .POST(BodyPublishers.ofByteArray(JSON.writeValueAsBytes(body)));
            if (!token.isEmpty() && !path.equals("auth/authenticate")) {
                request.header("Authorization", token);
            }
            HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IllegalStateException(path + ": " + response.statusCode() + " " + response.body());
            }
            return JSON.readTree(response.body());
        } catch (IOException e) {
            throw new IllegalStateException(url + "/v3/" + path + ": " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}

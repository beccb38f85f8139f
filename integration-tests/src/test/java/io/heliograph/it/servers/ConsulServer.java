package io.heliograph.it.servers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;
import org.jspecify.annotations.Nullable;

/** A Consul server: a datacenter of its own, or one server of a {@link ConsulCluster}. */
public final class ConsulServer extends RealServer {
    private static final String IMAGE = "hashicorp/consul:1.20";
    private static final String LOOPBACK = "127.0.0.1";
    private static final int CONTAINER_PORT = 8500;
    private static final Duration TIMEOUT = Patience.seconds(10);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String address;
    private final int httpPort;
    private final int dnsPort;
    private final String token;
    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(Patience.seconds(3)).build();

    private ConsulServer(ServerHost host, String address, int httpPort, int dnsPort, String token) {
        super("consul", host);
        this.address = address;
        this.httpPort = httpPort;
        this.dnsPort = dnsPort;
        this.token = token;
    }

    /** Starts a server and waits until it has a leader and accepts writes. */
    public static ConsulServer start(String datacenter) {
        return start(datacenter, FreePorts.next(), "", List.of());
    }

    /**
     * Starts a server with more settings and waits until it accepts writes.
     *
     * @param wanPort port for gossip with other datacenters
     * @param token ACL token for the requests of this class, empty for none
     * @param settings configuration in HCL
     */
    public static ConsulServer start(String datacenter, int wanPort, String token, List<String> settings) {
        Ports ports = new Ports(FreePorts.next(), FreePorts.next(), FreePorts.next(), wanPort);
        Optional<Path> binary = ServerBinaries.consul();
        ServerHost host = binary.isPresent()
                ? alone(List.of(), binary.get(), LOOPBACK, datacenter, ports, settings)
                : container(datacenter, ports.http(), settings);
        ConsulServer server = new ConsulServer(host, LOOPBACK, ports.http(), ports.dns(), token);
        server.startAndWait();
        return server;
    }

    /**
     * Starts a server at another address, for example in a network namespace.
     *
     * @param commandPrefix put before the server's command line
     * @param address where it listens
     * @return empty if this machine has no Consul binary
     */
    public static Optional<ConsulServer> startAt(List<String> commandPrefix, String address, String datacenter) {
        return ServerBinaries.consul().map(binary -> {
            Ports ports = Ports.next();
            ConsulServer server = new ConsulServer(
                    alone(commandPrefix, binary, address, datacenter, ports, List.of()),
                    address,
                    ports.http(),
                    ports.dns(),
                    "");
            server.startAndWait();
            return server;
        });
    }

    private static List<String> hcl(List<String> settings) {
        return settings.stream().map(each -> "-hcl=" + each).toList();
    }

    private static ServerHost alone(
            List<String> commandPrefix,
            Path binary,
            String address,
            String datacenter,
            Ports ports,
            List<String> settings) {
        List<String> alone = new ArrayList<>(List.of("-bootstrap-expect=1", "-node=consul-" + datacenter));
        alone.addAll(hcl(settings));
        return process(commandPrefix, binary, address, datacenter, ports, alone);
    }

    private record Ports(int http, int dns, int lan, int wan) {
        static Ports next() {
            return new Ports(FreePorts.next(), FreePorts.next(), FreePorts.next(), FreePorts.next());
        }
    }

    private static ServerHost process(
            List<String> commandPrefix,
            Path binary,
            String address,
            String datacenter,
            Ports ports,
            List<String> more) {
        TestDirectory directory = TestDirectory.create("consul-" + datacenter);
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of(
                binary.toString(),
                "agent",
                "-server",
                "-datacenter=" + datacenter,
                "-disable-host-node-id",
                "-bind=" + address,
                "-client=" + address,
                "-data-dir=" + directory.path().resolve("data"),
                "-http-port=" + ports.http(),
                "-serf-lan-port=" + ports.lan(),
                "-serf-wan-port=" + ports.wan(),
                "-server-port=" + FreePorts.next(),
                "-dns-port=" + ports.dns(),
                "-grpc-port=-1",
                "-log-level=warn",
                "-hcl=performance { raft_multiplier = 1 }",
                "-hcl=dns_config { allow_stale = false }",
                "-hcl=disable_update_check = true"));
        command.addAll(more);
        return new ProcessHost(directory, command);
    }

    /**
     * Prepares the servers of one datacenter without starting them. They run as processes, never in containers, because
     * they must reach each other. Dead servers are not removed from the peer list, so the quorum size stays the same.
     */
    static List<ConsulServer> together(String datacenter, int size, List<String> settings) {
        Path binary = ServerBinaries.consul().orElseThrow(() -> ServerBinaries.missing("consul"));
        List<Ports> all = Stream.generate(Ports::next).limit(size).toList();
        List<String> common = new ArrayList<>(List.of(
                "-bootstrap-expect=" + size, "-retry-interval=1s", "-hcl=autopilot { cleanup_dead_servers = false }"));
        common.addAll(hcl(settings));
        all.forEach(each -> common.add("-retry-join=" + LOOPBACK + ":" + each.lan()));
        List<ConsulServer> servers = new ArrayList<>();
        for (Ports ports : all) {
            List<String> more = new ArrayList<>(common);
            more.add("-node=consul-" + datacenter + "-" + (servers.size() + 1));
            ServerHost host = process(List.of(), binary, LOOPBACK, datacenter, ports, more);
            servers.add(new ConsulServer(host, LOOPBACK, ports.http(), ports.dns(), ""));
        }
        return servers;
    }

    private static ServerHost container(String datacenter, int port, List<String> settings) {
        List<String> command = new ArrayList<>(
                List.of("agent", "-server", "-bootstrap-expect=1", "-datacenter=" + datacenter, "-client=0.0.0.0"));
        command.addAll(hcl(settings));
        return new ContainerHost("consul", IMAGE, port, CONTAINER_PORT, Map.of())
                .withCommand(command.toArray(new String[0]));
    }

    /** HTTP address, without a slash at the end. */
    public String url() {
        return "http://" + address + ":" + httpPort;
    }

    /** Port of its DNS interface; not for servers in containers. */
    public int dnsPort() {
        return dnsPort;
    }

    /** IP addresses of a name in its DNS interface; empty if there is none. */
    public List<String> lookUp(String name) {
        try {
            DirContext context = new InitialDirContext(new Hashtable<>(Map.of(
                    Context.INITIAL_CONTEXT_FACTORY,
                    "com.sun.jndi.dns.DnsContextFactory",
                    Context.PROVIDER_URL,
                    "dns://" + address + ":" + dnsPort)));
            try {
                Attribute found =
                        context.getAttributes(name, new String[] {"A"}).get("A");
                return found == null
                        ? List.of()
                        : Collections.list(found.getAll()).stream()
                                .map(Object::toString)
                                .toList();
            } finally {
                context.close();
            }
        } catch (NameNotFoundException e) {
            return List.of();
        } catch (NamingException e) {
            throw new IllegalStateException(name + ": " + e, e);
        }
    }

    /** The value of one key. */
    public Optional<String> get(String key) {
        return Optional.ofNullable(read(key, null).get(key)).map(Stored::value);
    }

    /** The value of one key on this server, which may be stale; works without a leader. */
    public Optional<String> getStale(String key) {
        return Optional.ofNullable(read(key, "stale").get(key)).map(Stored::value);
    }

    /** All keys that start with the prefix, read at one moment. */
    public Map<String, String> list(String prefix) {
        Map<String, String> values = new TreeMap<>();
        entries(prefix).forEach((key, stored) -> values.put(key, stored.value()));
        return values;
    }

    /** Like {@link #list}, with the metadata of each key. */
    public Map<String, Stored> entries(String prefix) {
        return read(prefix, "recurse");
    }

    /**
     * Runs a blocking query, which returns when a key with this prefix has changed since {@code index}, or after {@code
     * wait}.
     *
     * @param index index of the previous response; 0 returns at once
     */
    public Changed awaitChange(String prefix, long index, Duration wait) {
        // without "consistent", a server that has just started can return stale values
        String query = "recurse&consistent&index=" + index + "&wait=" + wait.toMillis() + "ms";
        HttpResponse<String> response = send("GET", "/v1/kv/" + prefix, query, "");
        long next = response.headers().firstValueAsLong("X-Consul-Index").orElse(0);
        return new Changed(next, parsed(prefix, response));
    }

    /** Response of a blocking query: its index, and all keys at one moment. */
    public record Changed(long index, Map<String, Stored> entries) {}

    /** Sets one key without flags, as a manual change does. */
    public void put(String key, String value) {
        put(key, value, 0);
    }

    public void put(String key, String value, long flags) {
        String done = call("PUT", "/v1/kv/" + key, "flags=" + flags, value);
        if (!"true".equals(done.strip())) {
            throw new IllegalStateException("PUT " + key + ": " + done);
        }
    }

    /** Deletes one key if it exists. */
    public void delete(String key) {
        call("DELETE", "/v1/kv/" + key, null, "");
    }

    public void deleteAll() {
        call("DELETE", "/v1/kv/", "recurse", "");
    }

    /** Sends any other request and returns the body. Fails unless the status is 200. */
    public String call(String method, String path, String body) {
        return call(method, path, null, body);
    }

    private String call(String method, String path, @Nullable String query, String body) {
        HttpResponse<String> response = send(method, path, query, body);
        if (response.statusCode() != 200) {
            throw new IllegalStateException(method + " " + path + ": " + response.statusCode() + " " + response.body());
        }
        return response.body();
    }

    /** Whether it considers itself the leader of its datacenter. Fails if it does not respond. */
    boolean leads() {
        try {
            return "Leader"
                    .equals(JSON.readTree(call("GET", "/v1/agent/self", ""))
                            .at("/Stats/raft/state")
                            .asText());
        } catch (IOException e) {
            throw new IllegalStateException("GET /v1/agent/self of " + url() + ": not JSON", e);
        }
    }

    @Override
    boolean isReady() {
        if (send("GET", "/v1/status/leader", null, "").body().length() <= "\"\"".length()) {
            return false;
        }
        put("heliograph-is-ready", "yes");
        delete("heliograph-is-ready");
        return true;
    }

    private Map<String, Stored> read(String key, @Nullable String query) {
        return parsed(key, send("GET", "/v1/kv/" + key, query, ""));
    }

    private static Map<String, Stored> parsed(String key, HttpResponse<String> response) {
        if (response.statusCode() == 404) {
            return Map.of();
        }
        if (response.statusCode() != 200) {
            throw new IllegalStateException("GET " + key + ": " + response.statusCode() + " " + response.body());
        }
        Map<String, Stored> found = new TreeMap<>();
        try {
            for (JsonNode entry : JSON.readTree(response.body())) {
                found.put(entry.get("Key").asText(), Stored.of(entry));
            }
        } catch (IOException e) {
            throw new IllegalStateException("GET " + key + ": not JSON: " + response.body(), e);
        }
        return found;
    }

    private HttpResponse<String> send(String method, String path, @Nullable String query, String body) {
        try {
            URI uri = new URI("http", null, address, httpPort, path, query, null);
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(uri).timeout(TIMEOUT).method(method, BodyPublishers.ofString(body));
            if (!token.isEmpty()) {
                request.header("X-Consul-Token", token);
            }
            return http.send(request.build(), BodyHandlers.ofString(StandardCharsets.UTF_8));
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(e);
        } catch (IOException e) {
            throw new IllegalStateException(method + " " + url() + path + ": " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** A value in Consul's key-value store, with its metadata. */
    public record Stored(String value, long flags, long modifyIndex) {
        static Stored of(JsonNode entry) {
            String encoded = entry.path("Value").asText("");
            byte[] bytes =
                    "null".equals(encoded) ? new byte[0] : Base64.getDecoder().decode(encoded);
            return new Stored(
                    new String(bytes, StandardCharsets.UTF_8),
                    entry.path("Flags").asLong(),
                    entry.path("ModifyIndex").asLong());
        }
    }

    /** The ACL rules on the page of the Consul store. */
    public static String documentedRules() {
        return Documentation.block("docs/how-to/stores/consul.md", "heliograph-policy.hcl");
    }
}

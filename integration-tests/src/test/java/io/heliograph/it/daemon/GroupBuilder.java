package io.heliograph.it.daemon;

import io.heliograph.it.servers.Certificates;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.testing.FreePorts;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Settings of a {@link HeliographGroup}. */
public final class GroupBuilder {
    private String name = "orders";
    private List<String> ids = List.of("dc1", "dc2", "dc3");
    private Duration electionTimeout = Duration.ofMillis(750);
    private Duration snapshotAfterFailover = Duration.ofSeconds(10);
    private boolean relays;
    private Duration roundTrip = Duration.ZERO;
    private Map<String, String> environment = Map.of();
    private final Map<String, Map<String, String>> ownEnvironments = new LinkedHashMap<>();
    private Map<String, Object> topology = Map.of();
    private Map<String, Object> hooks = Map.of();
    private @Nullable Certificates certificates;
    private @Nullable TestCredentials credentials;
    private boolean withoutTls;
    private boolean isStrict;
    private final Map<String, List<Map<String, Object>>> stores = new LinkedHashMap<>();

    GroupBuilder() {}

    /** The {@code group:} name; default "orders". */
    public GroupBuilder name(String name) {
        this.name = name;
        return this;
    }

    /** The node ids; default dc1, dc2 and dc3. */
    public GroupBuilder nodes(String... ids) {
        this.ids = List.of(ids);
        return this;
    }

    /**
     * Adds a store to one node; see {@link Stores}.
     *
     * @param store an entry of the {@code stores} list; {@code password} becomes a {@code password-file}
     */
    public GroupBuilder storeFor(String id, Map<String, Object> store) {
        stores.computeIfAbsent(id, unused -> new ArrayList<>()).add(store);
        return this;
    }

    public GroupBuilder electionTimeout(Duration timeout) {
        electionTimeout = timeout;
        return this;
    }

    public GroupBuilder snapshotAfterFailover(Duration delay) {
        snapshotAfterFailover = delay;
        return this;
    }

    /** Sets the section {@code topology} of every node. */
    public GroupBuilder topology(Map<String, Object> section) {
        topology = section;
        return this;
    }

    /** Sets the section {@code hooks} of every node. */
    public GroupBuilder hooks(Map<String, Object> section) {
        hooks = section;
        return this;
    }

    /** Adds variables to the environment of every node's process. */
    public GroupBuilder environment(Map<String, String> variables) {
        environment = variables;
        return this;
    }

    /** Gives one node these variables instead of those of {@link #environment}. */
    public GroupBuilder environmentFor(String id, Map<String, String> variables) {
        ownEnvironments.put(id, Map.copyOf(variables));
        return this;
    }

    /** Uses TLS between nodes; each gets a certificate for its id and 127.0.0.1. */
    public GroupBuilder tls(Certificates ca) {
        certificates = ca;
        return this;
    }

    /** Requires authentication, and TLS between nodes and for clients. */
    public GroupBuilder withAuthentication(TestCredentials files) {
        credentials = files;
        return tls(files.certificates());
    }

    /** Requires authentication without TLS, for clients that do not know the test's CA. */
    public GroupBuilder withAuthenticationOnly(TestCredentials files) {
        credentials = files;
        withoutTls = true;
        return this;
    }

    /** Keeps the defaults that most tests change: no GET changes anything, and there are no plain entries. */
    public GroupBuilder strict() {
        isStrict = true;
        return this;
    }

    private String httpUrl(Ports ports) {
        return credentials == null || withoutTls
                ? ports.httpUrl()
                : ports.httpUrl().replace("http:", "https:");
    }

    /** Puts a relay into every connection between nodes, so that a test can cut it. */
    public GroupBuilder withRaftRelays() {
        relays = true;
        return this;
    }

    /** As {@link #withRaftRelays}, and the relays add this round-trip time. */
    public GroupBuilder withRoundTrip(Duration time) {
        roundTrip = time;
        return withRaftRelays();
    }

    /** Prepares the group without starting a node. */
    public HeliographGroup build() {
        if (ids.size() > 1) {
            HeliographGroup.checkNoOtherGroup();
        }
        Map<String, Ports> ports = new LinkedHashMap<>();
        ids.forEach(id -> ports.put(id, new Ports(FreePorts.next(), FreePorts.next())));
        NodeLinks links = new NodeLinks(roundTrip);
        Map<String, HeliographNode> nodes = new LinkedHashMap<>();
        for (String id : ids) {
            Map<String, Ports> reachable = relays ? links.relaysFrom(id, ports) : ports;
            nodes.put(id, node(id, reachable));
        }
        return new HeliographGroup(nodes, links);
    }

    /** Starts all nodes and waits until they have a leader and the same state. */
    public HeliographGroup start() {
        HeliographGroup group = build();
        try {
            group.startAll();
            return group;
        } catch (RuntimeException e) {
            group.close();
            throw e;
        }
    }

    private HeliographNode node(String id, Map<String, Ports> members) {
        Ports own = members.get(id);
        if (own == null) {
            throw new IllegalArgumentException("no node " + id + " among " + members.keySet());
        }
        NodeFiles files = new NodeFiles(TestDirectory.create(id));
        files.write(configuration(id, own, members, files), stores.getOrDefault(id, List.of()));
        Path script = Distribution.script();
        return new HeliographNode(
                id,
                URI.create(httpUrl(own)),
                script,
                files.directory(),
                files.config(),
                files.data(),
                credentials,
                ownEnvironments.getOrDefault(id, environment));
    }

    private Map<String, Object> configuration(String id, Ports own, Map<String, Ports> members, NodeFiles files) {
        Map<String, Object> memberSection = new LinkedHashMap<>();
        members.forEach((member, ports) ->
                memberSection.put(member, Map.of("raft", ports.raftAddress(), "http", httpUrl(ports))));
        Map<String, Object> configuration = new LinkedHashMap<>();
        configuration.put("group", name);
        configuration.put("node", Map.of("id", id, "data-dir", files.data().toString()));
        Map<String, Object> raft = new LinkedHashMap<>();
        raft.put("listen", own.raftAddress());
        raft.put("election-timeout", electionTimeout.toMillis() + "ms");
        raft.put("members", memberSection);
        if (certificates != null) {
            Path issued = certificates.issue(id, "127.0.0.1");
            Map<String, Object> tls = new LinkedHashMap<>();
            tls.put("certificate", issued.resolve("node.pem").toString());
            tls.put("key", issued.resolve("node.key").toString());
            tls.put("ca", issued.resolve("ca.pem").toString());
            raft.put("tls", tls);
        }
        configuration.put("raft", raft);
        String listen = "127.0.0.1:" + own.http();
        Map<String, Object> http = new LinkedHashMap<>(
                credentials == null ? Map.of("listen", listen) : credentials.http(id, listen, withoutTls));
        configuration.put("http", http);
        if (!isStrict) {
            http.put("state-changing-gets", true);
            configuration.put("kv", Map.of("entry-prefixes", "/"));
        }
        configuration.put("topology", topology);
        configuration.put("hooks", hooks);
        configuration.put("snapshot", Map.of("after-failover", snapshotAfterFailover.toMillis() + "ms"));
        return configuration;
    }
}

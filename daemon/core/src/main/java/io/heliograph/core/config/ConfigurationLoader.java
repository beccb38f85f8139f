package io.heliograph.core.config;

import io.heliograph.command.Command;
import io.heliograph.core.config.Configuration.Acl;
import io.heliograph.core.config.Configuration.AdminLogin;
import io.heliograph.core.config.Configuration.Auth;
import io.heliograph.core.config.Configuration.AuthScheme;
import io.heliograph.core.config.Configuration.ClientTlsFiles;
import io.heliograph.core.config.Configuration.ConsulStore;
import io.heliograph.core.config.Configuration.ConsulTls;
import io.heliograph.core.config.Configuration.DatabaseLoginFiles;
import io.heliograph.core.config.Configuration.EtcdStore;
import io.heliograph.core.config.Configuration.Hooks;
import io.heliograph.core.config.Configuration.Http;
import io.heliograph.core.config.Configuration.HttpTls;
import io.heliograph.core.config.Configuration.JdbcStore;
import io.heliograph.core.config.Configuration.KubernetesStore;
import io.heliograph.core.config.Configuration.Kv;
import io.heliograph.core.config.Configuration.Layout;
import io.heliograph.core.config.Configuration.Log;
import io.heliograph.core.config.Configuration.Member;
import io.heliograph.core.config.Configuration.Node;
import io.heliograph.core.config.Configuration.Notifications;
import io.heliograph.core.config.Configuration.Raft;
import io.heliograph.core.config.Configuration.RaftTls;
import io.heliograph.core.config.Configuration.ReplicationLogin;
import io.heliograph.core.config.Configuration.Store;
import io.heliograph.core.config.Configuration.StoreOptions;
import io.heliograph.core.config.Configuration.UserLogin;
import io.heliograph.core.config.Configuration.ZooKeeperAccess;
import io.heliograph.core.config.Configuration.ZooKeeperStore;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.core.layout.ServiceTemplate;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Pem;
import io.heliograph.kv.SecretFile;
import io.heliograph.kv.consul.ConsulSettings;
import io.heliograph.kv.etcd.EtcdSettings;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.kubernetes.KubernetesSettings;
import io.heliograph.kv.zookeeper.ZooKeeperAccessSettings;
import io.heliograph.kv.zookeeper.ZooKeeperSettings;
import io.heliograph.net.HostPort;
import io.heliograph.raft.TlsFiles;
import io.heliograph.raft.net.TlsContext;
import io.heliograph.raft.net.TlsFilesException;
import io.heliograph.raft.net.TlsFilesException.Part;
import io.heliograph.raft.net.TlsMaterial;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the configuration file, in YAML or JSON. {@link Binder} reads the keys; this class has the checks that need
 * more than one key, or a file. Reports all problems at once. File names are relative to the directory of the
 * configuration file.
 */
public final class ConfigurationLoader {

    private static final Pattern LOGGER = Pattern.compile("[A-Za-z0-9_$-]+(\\.[A-Za-z0-9_$-]+)*");
    private static final Pattern DATACENTER = Pattern.compile("[a-zA-Z0-9_-]{1,63}");
    private static final Pattern DNS_NAME = Pattern.compile("(?=.{1,253}$)(?![0-9.]+$)[\\w-]{1,63}(\\.[\\w-]{1,63})*");

    /** Placeholder: this class creates settings of store adapters only to validate them. */
    private static final Owner ANY_OWNER = new Owner("placeholder");

    private final ConfigurationSource source;
    /** Certificates must be valid at this time. */
    private final Instant now = Instant.now();

    // blocks are read in the order of Configuration: later checks use these
    private String self = "";
    private Map<String, Member> members = Map.of();
    private String raftListen = "";
    private String masterPrefix = "";
    private ConsulEnvironment consulEnvironment = ConsulEnvironment.NONE;
    private final List<Store> stores = new ArrayList<>();

    private ConfigurationLoader(ConfigurationSource source) {
        this.source = source;
    }

    /**
     * @param environment variables that override keys, for example {@code HELIOGRAPH_HTTP_LISTEN} for
     *     {@code http.listen}
     * @throws ConfigurationException with all problems
     */
    public static Configuration load(Path file, Map<String, String> environment) throws ConfigurationException {
        ConfigurationSource source = new ConfigurationSource(file, environment);
        Section root = source.read();
        Object read = new ConfigurationLoader(source).binder().read(root, Configuration.class);
        source.reportUnknownVariables();
        source.throwProblems();
        return (Configuration) Objects.requireNonNull(read);
    }

    private Binder binder() {
        return new Binder()
                .check(Node.class, this::check)
                .check(Member.class, this::check)
                .check(RaftTls.class, (files, at) -> new TlsFiles(files.certificate(), files.key(), files.ca()))
                .check(Raft.class, this::check)
                .check(Auth.class, this::check)
                .check(HttpTls.class, this::check)
                .check(Http.class, this::check)
                .check(Kv.class, this::check)
                .check(Log.class, this::check)
                .check(DatabaseLoginFiles.class, this::check)
                .check(UserLogin.class, this::check)
                .check(AdminLogin.class, (login, at) -> check(new UserLogin(login.user(), login.passwordFile()), at))
                .check(
                        ReplicationLogin.class,
                        (login, at) -> check(new UserLogin(login.user(), login.passwordFile()), at))
                .check(Hooks.class, this::check)
                .check(Notifications.class, this::check)
                .check(Layout.class, this::check)
                .check(StoreOptions.class, this::check)
                .check(ClientTlsFiles.class, this::check)
                .prepare(ConsulStore.class, at -> consulEnvironment = ConsulEnvironment.apply(source, at))
                .check(ConsulTls.class, this::check)
                .check(ConsulStore.class, this::check)
                .check(ZooKeeperAccess.class, this::check)
                .check(ZooKeeperStore.class, this::check)
                .check(JdbcStore.class, this::check)
                .check(EtcdStore.class, this::check)
                .check(KubernetesStore.class, this::check);
    }

    private Node check(Node node, Section at) {
        self = at.text("id").orElse("");
        Stream.iterate(node.dataDir(), Objects::nonNull, Path::getParent)
                .filter(Files::exists)
                .findFirst()
                .filter(existing -> !Files.isDirectory(existing))
                .ifPresent(file -> at.problem("data-dir", file + " is not a directory"));
        return node;
    }

    private Member check(Member member, Section at) {
        String url = member.http().replaceFirst("/+$", "");
        return new Member(member.raft(), check(at, "http", () -> checkUrl(url)) ? url : "");
    }

    private static void checkUrl(String text) {
        if (!isUrl(text)) {
            throw new IllegalArgumentException("'" + text + "' is not a URL like http://10.0.1.5:3000");
        }
    }

    private static boolean isUrl(String text) {
        try {
            URI url = new URI(text);
            return url.getHost() != null
                    && url.getPort() != 0
                    && url.getPort() < 1 << 16
                    && ("http".equals(url.getScheme()) || "https".equals(url.getScheme()));
        } catch (URISyntaxException e) {
            return false;
        }
    }

    private Raft check(Raft raft, Section at) {
        members = raft.members();
        raftListen = raft.listen();
        if (members.isEmpty()) {
            at.problem("members", "is missing: list every node of the group, including this one");
        } else if (!self.isEmpty() && !members.containsKey(self)) {
            at.problem("members", "does not list this node, '" + self + "'; listed are " + members.keySet());
        }
        Set<String> addresses = new HashSet<>();
        members.forEach((id, member) -> {
            Section block = at.section("members").section(id);
            check(block, "raft", () -> Limits.checkName("node id", id));
            if (!member.raft().isEmpty() && !addresses.add(member.raft())) {
                block.problem("raft", member.raft() + " is also the address of another member");
            }
            if (!member.http().isEmpty() && !addresses.add(member.http().toLowerCase(Locale.ROOT))) {
                block.problem("http", member.http() + " is also the address of another member");
            }
        });
        TlsFiles tls = raft.tls();
        if (tls == null) {
            checkNone(at, "tls", "certificate, key and ca", raft.listen());
        } else {
            Section block = at.section("tls");
            check(block, "ca", () -> checkNames(block, tls.certificate(), TlsMaterial.read(tls, now)));
        }
        return raft;
    }

    /** The certificate must name the address that the other nodes connect to. */
    private void checkNames(Section tls, Path certificate, TlsMaterial material) {
        Member own = members.get(self);
        if (own != null && members.size() > 1 && !own.raft().isEmpty() && !material.names(own.raft())) {
            tls.problem(
                    "certificate",
                    certificate + " does not name the host in raft.members." + self + ".raft, " + own.raft()
                            + ", so other nodes would reject it; it names " + material.names());
        }
    }

    /**
     * Checks a key that is not a block. It must be {@code none} if other machines can reach the address.
     *
     * @param keys keys of the block, for the message
     */
    private static void checkNone(Section at, String key, String keys, String listen) {
        String text = at.isValue(key) ? at.text(key).orElse("none") : at.has(key) ? "none" : "";
        if (!text.isEmpty() && !text.equals("none")) {
            at.problem(key, "should be 'none' or a block with " + keys + ", not '" + text + "'");
        } else if (text.isEmpty() && !listen.isEmpty() && !Loopback.isLoopback(listen)) {
            at.problem(
                    "listen",
                    listen + " is not a loopback address, so anyone who can reach it could change masters; set " + key
                            + " (" + keys + "; 'heliograph init' creates the files), or '" + key
                            + ": none' to allow this");
        }
    }

    private Auth check(Auth auth, Section at) {
        try {
            TokensFile.read(auth.tokensFile());
        } catch (ConfigurationException e) {
            e.problems().forEach(source::add);
        }
        return auth;
    }

    private HttpTls check(HttpTls tls, Section at) {
        Member own = members.get(self);
        if (own != null && own.http().startsWith("http:")) {
            at.problem(
                    "certificate",
                    "the HTTP server uses TLS, so this node's address in raft.members should begin with https, not "
                            + own.http());
        }
        check(at, "certificate", () -> TlsContext.server(tls.certificate(), tls.key(), Optional.empty(), now));
        checkCa(at, "client-ca", tls.clientCa());
        return tls;
    }

    /** Adds the hosts of all members. */
    private Http check(Http http, Section at) {
        if (http.auth() == null) {
            checkNone(at, "auth", "tokens-file", http.listen());
        }
        if (http.tls() == null) {
            // a file with neither must still start: SelfCheck reports it
            checkNone(at, "tls", "certificate and key", "");
        }
        if (!raftListen.isEmpty()
                && !http.listen().isEmpty()
                && overlap(HostPort.parse(raftListen), HostPort.parse(http.listen()))) {
            at.problem("listen", http.listen() + " has the port of raft.listen; choose another port");
        }
        Set<String> hosts = new HashSet<>(http.hosts());
        members.values().stream()
                .filter(member -> !member.http().isEmpty())
                .forEach(member -> hosts.add(URI.create(member.http()).getHost()));
        Stream.concat(Stream.of(http.listen()), members.values().stream().map(Member::raft))
                .filter(address -> !address.isEmpty())
                .forEach(address -> hosts.add(HostPort.parse(address).host()));
        return new Http(
                http.listen(),
                http.requestTimeout(),
                http.auth(),
                http.tls(),
                http.stateChangingGets(),
                hosts,
                at.isValue("tls"));
    }

    private static boolean overlap(HostPort one, HostPort other) {
        return one.equals(other)
                || (one.port() == other.port()
                        && Stream.of(one.host(), other.host()).anyMatch(Set.of("0.0.0.0", "::")::contains));
    }

    /** An empty prefix stands for all keys. */
    private Kv check(Kv kv, Section at) {
        masterPrefix = kv.masterPrefix();
        check(at, "master-prefix", () -> Command.checkPrefix(masterPrefix));
        check(at, "replica-prefix", () -> checkReplicaPrefix(kv.replicaPrefix()));
        List<String> prefixes = new ArrayList<>();
        for (String prefix : kv.entryPrefixes()) {
            String key = prefix.replaceAll("/$", "");
            check(at, "entry-prefixes", () -> Limits.checkKey(key.isEmpty() ? "any" : key));
            prefixes.add(key);
        }
        return new Kv(masterPrefix, kv.replicaPrefix(), prefixes);
    }

    private void checkReplicaPrefix(String prefix) {
        Command.checkPrefix(prefix);
        if ((prefix + "/").startsWith(masterPrefix + "/")) {
            throw new IllegalArgumentException(
                    "'" + prefix + "' lies within kv.master-prefix, '" + masterPrefix + "'; choose another prefix");
        }
    }

    private Log check(Log log, Section at) {
        for (String name : log.levels().keySet()) {
            if (!LOGGER.matcher(name).matches()) {
                at.section("levels").problem(name, "is not a logger name, for example io.heliograph.daemon.http");
            }
        }
        return log;
    }

    private DatabaseLoginFiles check(DatabaseLoginFiles login, Section at) {
        check(new UserLogin(login.user(), login.passwordFile()), at);
        checkCa(at, "ca", login.ca());
        if (login.ca() != null && login.tls() != null && login.tls() != Configuration.DatabaseEncryption.REQUIRED) {
            at.problem("tls", "contradicts ca, which requires TLS; remove one of them");
        }
        TlsFiles own = login.own();
        if (own != null) {
            check(at, "certificate", () -> TlsContext.client(own.ca(), Optional.of(own), now));
        } else if (login.certificate() != null || login.key() != null) {
            at.problem("certificate", "needs ca, certificate and key");
        }
        return login;
    }

    private UserLogin check(UserLogin login, Section at) {
        check(at, "password-file", () -> SecretFile.open(login.passwordFile()));
        return login;
    }

    private Hooks check(Hooks hooks, Section at) {
        checkProgram(at, "pre-failover", hooks.preFailover());
        checkProgram(at, "fence", hooks.fence());
        checkProgram(at, "pre-promote", hooks.prePromote());
        checkProgram(at, "post-promote", hooks.postPromote());
        checkProgram(at, "pre-rebuild", hooks.preRebuild());
        checkProgram(at, "rebuild", hooks.rebuild());
        return hooks;
    }

    private static void checkProgram(Section at, String key, @Nullable Path program) {
        if (program != null) {
            check(at, key, () -> ProgramFile.check(program));
        }
    }

    private Notifications check(Notifications receivers, Section at) {
        String url = receivers.url();
        // the problems leave out the values, which can hold secrets
        if (url != null && !isUrl(url)) {
            at.problem("url", "is not a URL like https://chat.example.com/hooks/abc");
        }
        String proxy = receivers.proxy();
        if (proxy != null && !proxy.equals(Notifications.NO_PROXY) && !(isUrl(proxy) && proxy.startsWith("http://"))) {
            at.problem(
                    "proxy",
                    "should be none, or like http://proxy:3128; percent-encode special characters in a password");
        }
        checkProgram(at, "command", receivers.command());
        Path secret = receivers.secretFile();
        if (secret != null) {
            check(at, "secret-file", () -> SecretFile.open(secret));
        }
        return receivers;
    }

    private void checkCa(Section at, String key, @Nullable Path ca) {
        if (ca != null) {
            check(at, key, () -> TlsContext.client(ca, Optional.empty(), now));
        }
    }

    private KeyLayout check(Layout layout, Section at) {
        try {
            return KeyLayout.of(Optional.ofNullable(layout.keys()), Optional.ofNullable(layout.json()), masterPrefix);
        } catch (IllegalArgumentException e) {
            at.problem("", String.valueOf(e.getMessage()));
            return KeyLayout.CLASSIC;
        }
    }

    /** Only the types that have a block {@code tls} accept {@code none} for it. */
    private StoreOptions check(StoreOptions options, Section at) {
        if (!at.isValue("tls") || !Set.of("consul", "etcd", "zookeeper").contains(at.required("type"))) {
            return options;
        }
        at.text("tls")
                .filter(text -> !text.equals("none"))
                .ifPresent(text -> at.problem("tls", "should be 'none' or a block with ca, not '" + text + "'"));
        return options.permittingClearText();
    }

    private @Nullable ClientTlsFiles check(ClientTlsFiles tls, Section at) {
        if (!checkPair(at, tls.certificate(), tls.key())) {
            return null;
        }
        TlsFiles own = tls.own();
        checkCa(at, "ca", tls.ca());
        if (own != null) {
            check(at, "certificate", () -> TlsContext.clientWithDefaultCas(Optional.of(own), now));
        }
        return tls;
    }

    private static boolean checkPair(Section at, @Nullable Path certificate, @Nullable Path key) {
        if ((certificate == null) != (key == null)) {
            at.problem(key == null ? "key" : "certificate", "is missing: certificate and key belong together");
            return false;
        }
        return true;
    }

    private ConsulTls check(ConsulTls tls, Section at) {
        if (checkPair(at, tls.certificate(), tls.key())) {
            check(at, "ca", () -> new ConsulTls(tls.ca(), null, null, null).read(true, now));
            check(at, "certificate", () -> new ConsulTls(null, tls.certificate(), tls.key(), null).read(true, now));
        }
        String name = tls.serverName();
        if (name != null && !DNS_NAME.matcher(name).matches()) {
            at.problem("server-name", "'" + name + "' is not a DNS name like server.dc1.consul");
        }
        return tls;
    }

    private ConsulStore check(ConsulStore read, Section at) {
        Path token = read.tokenFile();
        if (token != null) {
            check(at, "token-file", () -> SecretFile.open(token));
        }
        Duration timeout = read.options().timeout();
        check(at, "url", () -> new ConsulSettings(read.name(), ANY_OWNER, read.url(), null, timeout));
        checkTlsNone(at, read, List.of(read.url()));
        List<String> names = read.datacenters();
        boolean isWord = names.equals(ConsulStore.LOCAL) || names.equals(ConsulStore.ALL);
        if (!isWord
                && (at.isValue("datacenters")
                        || names.isEmpty()
                        || Set.copyOf(names).size() < names.size())) {
            at.problem("datacenters", "should be local, all, or a list of different names");
        } else {
            names.stream()
                    .filter(name -> !DATACENTER.matcher(name).matches())
                    .forEach(name ->
                            at.problem("datacenters", "'" + name + "' is not a valid name of a Consul datacenter"));
        }
        if (!names.equals(ConsulStore.LOCAL)
                && !read.options().blankWithoutQuorum().isZero()) {
            at.problem(
                    "blank-without-quorum",
                    "needs 'datacenters: local': other nodes also write to the remote datacenters");
        }
        if (read.options().standbyFor() != null && (names.equals(ConsulStore.ALL) || names.size() > 1)) {
            at.problem("standby-for", "names one store, so that 'datacenters' must be local, or a list of one");
        }
        check(at, "service-name", () -> ServiceTemplate.checkName(read.serviceName()));
        check(at, "service-tags", () -> ServiceTemplate.checkTags(read.serviceTags()));
        KeyLayout keys = read.options().layout();
        ServiceTemplate services = new ServiceTemplate(read.serviceName(), read.serviceTags());
        return add(
                read.with(consulEnvironment, read.services() ? keys.withServices(masterPrefix, services) : keys), at);
    }

    private static void checkTlsNone(Section at, Store store, List<String> urls) {
        if (store.options().permitsClearText() && urls.stream().anyMatch(url -> url.startsWith("https:"))) {
            at.problem("tls", "'none' contradicts https://; remove one of them");
        }
    }

    private ZooKeeperAccess check(ZooKeeperAccess access, Section at) {
        ClientTlsFiles tls = access.tls();
        TlsFiles own = tls == null ? null : tls.own();
        if (own != null && isEdDsa(own.key())) {
            at.section("tls").problem("key", own.key() + " is an Ed25519 key, which ZooKeeper's client cannot read");
        }
        if (access.acl() == Acl.CREATOR && !at.has("auth-file")) {
            at.problem("acl", "'creator' needs an auth-file");
        }
        boolean isSasl = access.authScheme() == AuthScheme.SASL;
        if (isSasl && !at.has("auth-file")) {
            at.problem("auth-scheme", "'sasl' needs an auth-file");
        }
        check(at, "auth-file", access::settings);
        return access;
    }

    private static boolean isEdDsa(Path key) {
        try {
            return Pem.privateKey(key).getAlgorithm().equals("EdDSA");
        } catch (IOException e) { // reported already
            return false;
        }
    }

    private ZooKeeperStore check(ZooKeeperStore store, Section at) {
        Duration timeout = store.options().timeout();
        check(
                at,
                "connect",
                () -> new ZooKeeperSettings(
                        store.name(),
                        ANY_OWNER,
                        store.connect(),
                        new ZooKeeperAccessSettings(null, false, store.access().tlsSettings()),
                        timeout));
        return add(store, at);
    }

    private JdbcStore check(JdbcStore store, Section at) {
        check(at, "password-file", () -> store.password());
        if (check(at, "url", () -> settings(store, JdbcSettings.DEFAULT_TABLE))) {
            check(at, "table", () -> settings(store, store.table()));
        }
        return add(store, at);
    }

    private static JdbcSettings settings(JdbcStore store, String table) {
        return new JdbcSettings(
                store.name(),
                ANY_OWNER,
                store.url(),
                store.user(),
                null,
                store.options().timeout(),
                table);
    }

    private EtcdStore check(EtcdStore store, Section at) {
        check(at, "password-file", () -> store.password());

        if (check(at, "endpoints", () -> EtcdSettings.checkEndpoints(store.endpoints()))
                && at.isWritten("tls")
                && !store.options().permitsClearText()
                && store.endpoints().get(0).startsWith("http:")) {
            at.problem("tls", "has no effect on http:// endpoints; use https://");
        }
        checkTlsNone(at, store, store.endpoints());
        check(at, "prefix", () -> EtcdSettings.checkPrefix(store.prefix()));
        if (at.has("user") != at.has("password-file")) {
            at.problem(at.has("user") ? "password-file" : "user", "is missing: user and password-file belong together");
        }
        return add(store, at);
    }

    private KubernetesStore check(KubernetesStore read, Section at) {
        boolean hasKubeconfig = read.kubeconfig() != null;
        String url = read.url() != null || hasKubeconfig ? read.url() : apiServerOfPod();
        KubernetesStore store = read.withUrlAndLayout(url, KeyLayout.mastersOnly(masterPrefix));
        Stream.of("layout", "standby-for")
                .filter(key -> at.isWritten(key) || at.has(key))
                .forEach(key -> at.problem(key, "is not supported by a Kubernetes store"));
        (hasKubeconfig ? Stream.of("url", "service-account") : Stream.of("context"))
                .filter(at::has)
                .forEach(key ->
                        at.problem(key, hasKubeconfig ? "cannot be combined with kubeconfig" : "needs kubeconfig"));
        if (stores.stream()
                .anyMatch(other -> other instanceof KubernetesStore earlier && earlier.hasSameObjects(store))) {
            at.problem("namespace", "is that of another store, which would write the same Services");
        }
        if (!hasKubeconfig && url == null) {
            at.problem(
                    "kubeconfig",
                    "is missing, and this node does not run in a pod: set it, or url and service-account");
        } else if (url != null && !url.matches("https://[^/@\\s]+(/\\S*)?")) {
            at.problem("url", "should begin with https://, and contain no login");
        } else if (check(at, "namespace", () -> KubernetesSettings.checkNamespace(read.namespace()))) {
            try {
                store.settings(ANY_OWNER).checkLogin();
            } catch (IOException e) {
                at.problem(hasKubeconfig ? "kubeconfig" : "service-account", String.valueOf(e.getMessage()));
            }
        }
        return add(store, at);
    }

    /** Null outside a pod. Source: Kubernetes documentation, "Accessing the Kubernetes API from a Pod". */
    private @Nullable String apiServerOfPod() {
        String port = source.variable("KUBERNETES_SERVICE_PORT").orElse("443");
        return source.variable("KUBERNETES_SERVICE_HOST")
                .map(host -> "https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port)
                .orElse(null);
    }

    /** Compares a store with those before it. */
    private <S extends Store> S add(S store, Section at) {
        Stream<String> names = Stream.concat(
                Stream.of(Configuration.INTERNAL_STORE), stores.stream().map(Store::name));
        if (!store.name().isEmpty() && names.anyMatch(store.name()::equals)) {
            at.problem("name", "'" + store.name() + "' is the name of another store");
        }
        stores.stream()
                .filter(other -> conflict(store, other))
                .findFirst()
                .ifPresent(other -> at.problem(
                        "name",
                        "store '" + other.name() + "' has some of the same keys in another layout; use one layout for"
                                + " both, or different keys"));
        if (stores.stream().anyMatch(other -> isDatacenterOf(store, other) || isDatacenterOf(other, store))) {
            at.problem("name", "names like NAME@DATACENTER are reserved for the datacenters of Consul store NAME");
        }
        String standbyFor = store.options().standbyFor();
        if (standbyFor != null && !standbyFor.matches("[^/]+/[^/]+")) {
            at.problem("standby-for", "should be NODE/STORE, such as dc3/consul, not '" + standbyFor + "'");
        }
        if (standbyFor != null && !store.options().blankWithoutQuorum().isZero()) {
            at.problem(
                    "blank-without-quorum", "cannot be combined with standby-for; set it only on the store's own node");
        }
        stores.add(store);
        return store;
    }

    /** Whether this name is reserved for a datacenter of a Consul store that writes to several. */
    private static boolean isDatacenterOf(Store store, Store consul) {
        return consul instanceof ConsulStore several
                && !several.datacenters().equals(ConsulStore.LOCAL)
                && store.name().startsWith(consul.name() + "@");
    }

    /**
     * Whether two stores would write the same keys in different layouts: each would overwrite parts of the other's
     * write sets. With equal layouts both write the same values, as two nodes do that share a store. Does not detect
     * two names of the same server.
     */
    private boolean conflict(Store one, Store other) {
        KeyLayout layout = one.options().layout();
        return server(one).equals(server(other))
                && shareDatacenter(one, other)
                && !layout.equals(other.options().layout())
                && layout.conflictsWith(other.options().layout(), masterPrefix);
    }

    private static List<Object> server(Store store) {
        if (store instanceof ConsulStore consul) {
            return List.of("consul", consul.url().toLowerCase(Locale.ROOT).replaceAll("/+$", ""));
        }
        if (store instanceof ZooKeeperStore zookeeper) {
            String[] parts = zookeeper.connect().replaceAll("/+$", "").split("/", 2);
            return List.of(
                    new TreeSet<>(Arrays.asList(parts[0].split("\\s*,\\s*"))), parts.length == 1 ? "" : parts[1]);
        }
        if (store instanceof EtcdStore etcd) {
            return List.of(Set.copyOf(etcd.endpoints()), etcd.prefix());
        }
        if (store instanceof KubernetesStore) {
            return List.of("kubernetes"); // all have the same layout
        }
        JdbcStore jdbc = (JdbcStore) store;
        return List.of(jdbc.url().replaceAll("\\?.*", ""), jdbc.table());
    }

    /** {@code local} is compared as a name of its own, because only the Consul agent knows its datacenter. */
    private static boolean shareDatacenter(Store one, Store other) {
        if (!(one instanceof ConsulStore first) || !(other instanceof ConsulStore second)) {
            return true;
        }
        return first.datacenters().equals(ConsulStore.ALL)
                || second.datacenters().equals(ConsulStore.ALL)
                || !Collections.disjoint(first.datacenters(), second.datacenters());
    }

    private interface Check {
        void run() throws IOException;
    }

    /** Reports an exception as a problem of {@code key}, or of the certificate or key that cannot be used. */
    private static boolean check(Section at, String key, Check check) {
        if (!at.has(key)) {
            return false; // reported already, or has a default
        }
        try {
            check.run();
            return true;
        } catch (TlsFilesException e) {
            e.problems()
                    .forEach((part, problem) ->
                            at.problem(part == Part.CA ? key : part.name().toLowerCase(Locale.ROOT), problem));
        } catch (IOException | IllegalArgumentException e) {
            at.problem(key, String.valueOf(e.getMessage()));
        }
        return false;
    }
}

package io.heliograph.daemon.init;

import static io.heliograph.core.config.TokensFile.quoted;

import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.core.config.Configuration.DatabaseEncryption;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.SecretFileWriter;
import io.heliograph.core.config.TokensFile;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Pem;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files of a secure group: a CA, tokens, database passwords, and for each node a certificate and a complete
 * configuration.
 *
 * @param group name of the group
 * @param nodes all nodes of the group
 * @param dataDir {@code node.data-dir} of each node
 * @param databases how new nodes verify database servers
 * @param stores for the nodes that have none yet
 */
public record Deployment(
        String group, List<Node> nodes, String dataDir, DatabaseTrust databases, List<InitialStore> stores) {

    /** Directory of the files for the command line of an administrator. */
    public static final String CLI = "cli";

    /** The files with the passwords of the three database users, in {@link #CLI} and in the directory of each node. */
    private static final List<String> PASSWORDS = List.of("monitor.password", "admin.password", "replication.password");

    /** In {@link #CLI}, and in the directory of each node, where commands find it. */
    public static final String READ_TOKEN = "read.token";

    /** In the directory of each node. */
    public static final String CONFIGURATION = "heliograph.yaml";

    /** The key in {@code cli.yaml}, and the further lines of its value. */
    private static final Pattern ENDPOINTS = Pattern.compile("(?m)^\uFEFF?endpoints:.*(\\R+(#.*\\R+)*[-\\] \\t].*)*");

    private static final String DATABASE_CA = "database-ca.pem";
    private static final String TOKENS = "tokens.yaml";
    private static final Pattern NODE =
            Pattern.compile("([A-Za-z0-9_-]{1,59})=([^:,\\[\\]]+|\\[[0-9A-Fa-f:.]+])(?::([0-9]{1,5}),([0-9]{1,5}))?");

    /**
     * @param tls {@code topology.mysql.tls}
     * @param ca a PEM file with the CA of the servers' certificates; null for the group's last one, if it has one
     * @param trustsServerKeys {@code topology.mysql.trust-server-keys}
     */
    public record DatabaseTrust(
            DatabaseEncryption tls, @Nullable Path ca, boolean trustsServerKeys) {}

    /**
     * @param raft address for Raft connections
     * @param http address of the HTTP API
     */
    public record Node(String id, HostPort raft, HostPort http) {

        /**
         * Parses {@code ID=HOST} or {@code ID=HOST:HTTP-PORT,RAFT-PORT}.
         *
         * @throws IllegalArgumentException with one line that names the problem
         */
        static Node parse(String text) {
            Matcher matcher = NODE.matcher(text);
            if (!matcher.matches()) {
                throw new IllegalArgumentException(
                        "'" + text + "' is not NODE=HOST, for example dc1=10.0.1.5 or dc1=[fd00::5]");
            }
            String host = matcher.group(2);
            boolean hasPorts = matcher.group(3) != null;
            return new Node(
                    matcher.group(1),
                    HostPort.parse(host + ":" + (hasPorts ? matcher.group(4) : "10008")),
                    HostPort.parse(host + ":" + (hasPorts ? matcher.group(3) : "3000")));
        }

        /** The wildcard address for a host name, which often resolves to a loopback address on its own machine. */
        private HostPort listen(HostPort address) {
            boolean isAddress = CertificateAuthority.isAddress(address.host());
            return isAddress ? address : new HostPort("0.0.0.0", address.port());
        }

        /** Base URL of the HTTP API. */
        public String url() {
            return "https://" + http;
        }
    }

    /**
     * @param nodes each as {@link Node#parse} reads it
     * @param stores each as {@link InitialStore#parse} reads it
     * @throws IllegalArgumentException with one line that names the problem
     */
    public static Deployment of(
            String group, List<String> nodes, String dataDir, DatabaseTrust databases, List<String> stores) {
        if (dataDir.startsWith("~")) {
            throw new IllegalArgumentException(
                    "--data-dir: '" + dataDir + "' begins with ~; write the full path on the nodes");
        }
        Limits.checkName("--group", group);
        if (databases.ca() != null) {
            try {
                Pem.certificates(databases.ca());
            } catch (IOException e) {
                throw new IllegalArgumentException("--database-ca: " + e.getMessage(), e);
            }
        }
        List<Node> parsed = nodes.stream().map(Node::parse).toList();
        Set<Object> taken = new HashSet<>(Set.of(CLI));
        for (Node node : parsed) {
            CertificateAuthority.checkHost(node.raft().host());
            for (Object each : List.of(node.id(), node.raft(), node.http())) {
                if (!taken.add(each)) {
                    throw new IllegalArgumentException(
                            each.equals(CLI) ? "a node cannot have the id '" + CLI + "'" : each + " is given twice");
                }
            }
        }
        List<InitialStore> initial = stores.stream().map(InitialStore::parse).toList();
        checkStores(initial, parsed.stream().map(Node::id).toList());
        return new Deployment(group, parsed, dataDir, databases, initial);
    }

    private static void checkStores(List<InitialStore> stores, List<String> ids) {
        Set<String> names = new HashSet<>();
        for (InitialStore store : stores) {
            List<String> owners = ids.stream().filter(store::belongsTo).toList();
            if (owners.isEmpty()) {
                throw new IllegalArgumentException("--store: there is no node '" + store.node() + "'");
            }
            for (String id : owners) {
                if (!names.add(id + "=" + store.type())) {
                    throw new IllegalArgumentException("--store: " + id + " would have " + store.type() + " twice");
                }
            }
        }
    }

    /**
     * What {@link #write} has done.
     *
     * @param created the new nodes
     * @param updated the files that were written for each existing node, apart from its certificate
     * @param withoutStore the nodes whose configuration lists no store
     * @param keepingStores the nodes that have other stores than the given ones
     */
    public record Written(
            List<Node> created, Map<Node, List<String>> updated, List<Node> withoutStore, List<Node> keepingStores) {}

    /**
     * Creates the files that are missing in the directory. After a failure, the call can be repeated.
     *
     * @param renew whether to replace the certificates of existing nodes
     * @throws ConfigurationException if the existing tokens file is invalid
     * @throws IllegalArgumentException if an existing node is not among {@link #nodes}
     */
    public Written write(Path directory, boolean renew) throws IOException, ConfigurationException {
        Path tokensFile = directory.resolve(TOKENS);
        Path caFile = directory.resolve("ca.p12");
        boolean isNew = !Files.exists(tokensFile);
        Tokens known = isNew ? Tokens.NONE : TokensFile.read(tokensFile);
        checkOwner(directory);
        checkComplete(directory);
        if (databases.tls() != DatabaseEncryption.REQUIRED
                && (databases.ca() != null || Files.exists(directory.resolve(DATABASE_CA)))) {
            throw new IllegalArgumentException("with a CA for the databases, --database-tls must be required");
        }
        if (!isNew && !Files.exists(caFile)) {
            throw new NoSuchFileException(caFile + ", the CA of the existing nodes; restore it");
        }
        if (isNew && existingNodes(directory).findAny().isPresent()) {
            throw new NoSuchFileException(tokensFile + ", the tokens of the existing nodes; restore it");
        }
        Path cli = directory.resolve(CLI);
        boolean addsNode = existingNodes(directory).count() < nodes.size();
        for (String name : PASSWORDS) {
            if (!isNew && addsNode && !Files.exists(cli.resolve(name))) {
                throw new NoSuchFileException(
                        cli.resolve(name) + ", a database password; copy it from an existing node");
            }
        }
        createDirectory(directory);
        CertificateAuthority ca = CertificateAuthority.open(caFile);
        Map<String, Token> tokens = new TreeMap<>(known.tokens());
        List<Node> created = new ArrayList<>();
        for (Node node : nodes) {
            Path files = directory.resolve(node.id());
            createDirectory(files);
            if (renew || !Files.exists(files.resolve("node.pem"))) {
                ca.issue(node.id(), node.raft().host(), files);
            }
            if (!Files.exists(files.resolve(CONFIGURATION))) {
                created.add(node);
            }
        }
        createDirectory(cli);
        for (String name : isNew ? PASSWORDS : List.<String>of()) {
            SecretFileWriter.write(cli.resolve(name), generatePassword() + "\n");
        }
        // only for a new group: in an existing one, a missing token was revoked
        for (Role role : isNew ? List.of(Role.ADMIN, Role.WRITE, Role.READ) : List.<Role>of()) {
            String secret = SecretHash.generate();
            SecretFileWriter.write(cli.resolve(role.word() + ".token"), Tokens.bearer(role.word(), secret) + "\n");
            tokens.put(role.word(), new Token(role, SecretHash.ofGenerated(secret)));
        }
        Files.writeString(cli.resolve("ca.pem"), ca.certificate());
        Path settings = cli.resolve("cli.yaml");
        String existing = Files.exists(settings) ? Files.readString(settings) : "";
        Matcher listed = ENDPOINTS.matcher(existing);
        Files.writeString(settings, listed.find() ? listed.replaceFirst(endpoints()) : cliSettings());

        Tokens all = new Tokens(tokens, known.certificates());
        for (Node node : nodes) {
            Path ofNode = directory.resolve(node.id()).resolve(TOKENS);
            if (isNew || !Files.exists(ofNode)) {
                TokensFile.write(ofNode, all);
            }
        }
        if (isNew) {
            TokensFile.write(tokensFile, all);
        }
        // kept, so that a node that is added later does not silently accept any certificate
        Path databaseCa = directory.resolve(DATABASE_CA);
        if (databases.ca() != null) {
            Files.copy(databases.ca(), databaseCa, StandardCopyOption.REPLACE_EXISTING);
        }
        boolean hasDatabaseCa = Files.exists(databaseCa);
        for (Node node : created) {
            Path files = directory.resolve(node.id());
            for (String name : PASSWORDS) {
                SecretFileWriter.write(files.resolve(name), Files.readString(cli.resolve(name)));
            }
            if (hasDatabaseCa) {
                Files.copy(databaseCa, files.resolve(DATABASE_CA), StandardCopyOption.REPLACE_EXISTING);
            }
            Files.writeString(files.resolve(CONFIGURATION), configuration(node, hasDatabaseCa));
        }
        return complete(directory, created);
    }

    /** Gives new and existing nodes the read token and their stores, if they lack them. */
    private Written complete(Path directory, List<Node> created) throws IOException {
        Written written = new Written(created, new HashMap<>(), new ArrayList<>(), new ArrayList<>());
        Path token = directory.resolve(CLI).resolve(READ_TOKEN);
        for (Node node : nodes) {
            Path files = directory.resolve(node.id());
            List<String> names = new ArrayList<>();
            if (Files.exists(token) && !Files.exists(files.resolve(READ_TOKEN))) {
                SecretFileWriter.write(files.resolve(READ_TOKEN), Files.readAllBytes(token));
                names.add(READ_TOKEN);
            }
            String text = Files.readString(files.resolve(CONFIGURATION));
            List<String> lines = stores.stream()
                    .filter(store -> store.belongsTo(node.id()))
                    .map(InitialStore::line)
                    .toList();
            if (!endsWithoutStores(text)) {
                if (!lines.stream().map(String::strip).allMatch(text::contains)) {
                    written.keepingStores().add(node);
                }
            } else if (lines.isEmpty()) {
                written.withoutStore().add(node);
            } else {
                Files.writeString(
                        files.resolve(CONFIGURATION),
                        (text.endsWith("\n") ? "" : "\n") + String.join("", lines),
                        StandardOpenOption.APPEND);
                names.add(CONFIGURATION);
            }
            if (!created.contains(node)) {
                written.updated().put(node, names);
            }
        }
        return written;
    }

    private static boolean endsWithoutStores(String configuration) {
        return configuration
                .lines()
                .map(line -> line.replaceFirst("#.*", "").stripTrailing())
                .filter(line -> !line.isEmpty())
                .reduce("", (earlier, later) -> later)
                .equals("stores:");
    }

    /**
     * 144 random bits. MySQL limits a replication password to 32 characters (manual, "CHANGE REPLICATION SOURCE TO").
     * The suffix has one character of each class that the password validation plugins require.
     */
    private static String generatePassword() {
        return SecretHash.generate().substring(0, 24) + "Aa1_";
    }

    /**
     * Copies the files in {@link #CLI} of a group's directory to the user's settings directory, which is created if
     * necessary.
     *
     * @throws IOException if a file cannot be read or written; the call can be repeated
     */
    public static void copyCliFiles(Path directory, Path settings) throws IOException {
        Files.createDirectories(settings);
        try (Stream<Path> files = Files.list(directory.resolve(CLI))) {
            // sorted, so that cli.yaml never exists without ca.pem, which identifies the group
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                SecretFileWriter.write(settings.resolve(file.getFileName()), Files.readAllBytes(file));
            }
        }
    }

    /** Rejects a directory in which another user could have planted a CA that every node would then trust. */
    private static void checkOwner(Path directory) throws IOException {
        Path process = Path.of("/proc/self");
        if (!Files.exists(directory) || !Files.exists(process)) {
            return;
        }
        if (!Files.getOwner(directory).equals(Files.getOwner(process))
                || Files.getPosixFilePermissions(directory).contains(PosixFilePermission.OTHERS_WRITE)) {
            throw new IllegalArgumentException(
                    directory + " belongs to another user, or is world-writable; name a new directory");
        }
    }

    /** Without the existing nodes, a new one would create a second group beside theirs. */
    private void checkComplete(Path directory) {
        Path around = directory.toAbsolutePath().normalize().getParent();
        if (around != null && Files.exists(around.resolve("ca.p12"))) {
            throw new IllegalArgumentException(
                    around + " has the files of a group; run this command in the directory that contains it");
        }
        List<String> missing = existingNodes(directory)
                .filter(id -> nodes.stream().noneMatch(node -> node.id().equals(id)))
                .sorted()
                .toList();
        if (!missing.isEmpty()) {
            throw new IllegalArgumentException("also name the existing nodes: " + String.join(", ", missing)
                    + "; if one was removed, delete its directory first: " + directory.resolve(missing.get(0)));
        }
    }

    private static Stream<String> existingNodes(Path directory) {
        String[] entries = directory.toFile().list();
        return Stream.of(entries == null ? new String[0] : entries)
                .filter(id -> Files.exists(directory.resolve(id).resolve(CONFIGURATION)));
    }

    private static void createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectory(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
    }

    private String cliSettings() {
        return endpoints() + "\nca: ca.pem\ntoken-file: admin.token\n";
    }

    private String endpoints() {
        return nodes.stream().map(node -> quoted(node.url())).collect(Collectors.joining(", ", "endpoints: [", "]"));
    }

    private String configuration(Node self, boolean hasDatabaseCa) {
        String members = nodes.stream()
                .map(node -> "    " + node.id() + ": { raft: \"" + node.raft() + "\", http: \"" + node.url() + "\" }\n")
                .collect(Collectors.joining());
        return """
               # Configuration of node %s, for /etc/heliograph/heliograph.yaml. File names are relative to this file.
               group: %s
               node: { id: %s, data-dir: %s }

               raft:
                 listen: "%s"
                 tls: { certificate: node.pem, key: node.key, ca: ca.pem }
                 # The members of a new group. Later changes are made with "heliograph member".
                 members:
               %s
               http:
                 listen: "%s"
                 tls: { certificate: node.pem, key: node.key }
                 auth: { tokens-file: tokens.yaml }

               # The logins for MySQL and MariaDB servers. "heliograph generate sql ALIAS" creates these users.
               topology:
                 mysql: { user: heliograph_monitor, password-file: monitor.password%s }
                 admin: { user: heliograph_admin, password-file: admin.password }
                 replication: { user: heliograph_repl, password-file: replication.password }

               # The stores of this data centre. Each node also has an SQLite store, "internal".
               stores:
               # - { name: consul, type: consul, url: "http://127.0.0.1:8500", token-file: consul.token }
               # - { name: zk, type: zookeeper, connect: "srv-a,srv-b:12181,srv-c", auth-file: zk.login }
               # - { name: inventory, type: jdbc, url: "jdbc:mariadb://127.0.0.1/meta", user: helio, password-file: db.password }
               """.formatted(
                        self.id(),
                        quoted(group),
                        self.id(),
                        quoted(dataDir),
                        self.listen(self.raft()),
                        members.stripTrailing() + "\n",
                        self.listen(self.http()),
                        ", tls: " + databases.tls() + (hasDatabaseCa ? ", ca: " + DATABASE_CA : "")
                                + (databases.trustsServerKeys() ? ", trust-server-keys: true" : ""));
    }
}

package io.heliograph.daemon.cli;

import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.ConfigurationSource;
import io.heliograph.core.config.Section;
import io.heliograph.daemon.cli.client.Endpoint;
import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.CliException;
import io.heliograph.daemon.init.Deployment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * How a command reaches the node of this machine, according to that node's files.
 *
 * @param own the API of this machine's node
 * @param members the APIs of all nodes in the configuration, and the only servers that may get the token
 * @param ca empty unless the API has the certificate of the Raft port, whose CA the configuration names
 * @param tokenFile the read token that {@code init} has put beside the configuration
 */
record LocalNodeAccess(Endpoint own, List<Endpoint> members, Optional<Path> ca, Optional<Path> tokenFile) {

    /**
     * Reads only the keys that it needs, because an operator must be able to query a node whose file has a mistake
     * elsewhere.
     *
     * @return empty if this user cannot read such a configuration
     */
    static Optional<LocalNodeAccess> find(CliEnvironment environment) {
        Path file = ConfigOption.defaultFile(environment.variables());
        if (!Files.isReadable(file)) {
            return Optional.empty();
        }
        try {
            ConfigurationSource source = new ConfigurationSource(file, environment.variables());
            Section root = source.read();
            Section members = root.section("raft").section("members");
            Section tls = root.section("raft").section("tls");
            Optional<Path> ca = tls.text("ca")
                    .filter(name -> tls.text("certificate")
                            .equals(root.section("http").section("tls").text("certificate")))
                    .map(source::resolve);
            List<Endpoint> all = members.keys().stream()
                    .flatMap(id -> endpoint(members, id).stream())
                    .toList();
            Optional<Path> token =
                    Optional.of(source.resolve(Deployment.READ_TOKEN)).filter(Files::exists);
            return root.section("node")
                    .text("id")
                    .flatMap(id -> endpoint(members, id))
                    .map(own -> new LocalNodeAccess(own, all, ca, token));
        } catch (ConfigurationException | IllegalArgumentException | CliException e) {
            return Optional.empty(); // check-config reports it; the command may be meant for another node
        }
    }

    private static Optional<Endpoint> endpoint(Section members, String id) {
        return members.section(id).text("http").map(Endpoint::parse);
    }
}

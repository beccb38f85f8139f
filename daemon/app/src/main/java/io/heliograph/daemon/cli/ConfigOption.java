package io.heliograph.daemon.cli;

import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.ConfigurationLoader;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Option;

/** The option {@code --config}. */
final class ConfigOption {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The node's configuration file. Default: $HELIOGRAPH_CONFIG, or else"
                    + " /etc/heliograph/heliograph.yaml.")
    Path file = defaultFile(System.getenv());

    static Path defaultFile(Map<String, String> environment) {
        return Path.of(environment.getOrDefault("HELIOGRAPH_CONFIG", "/etc/heliograph/heliograph.yaml"));
    }

    /**
     * Reads the file.
     *
     * @throws ConfigurationException with all problems
     */
    Configuration load() throws ConfigurationException {
        return ConfigurationLoader.load(file, System.getenv());
    }

    /** As {@link #load}, for a command that writes to the data directory. Refuses root on the node of another user. */
    Configuration loadAsOwner() throws ConfigurationException {
        // the data directory may not exist yet, and the owner of the configuration chooses its path
        RootGuard.checkDirectoryOf(file);
        RootGuard.checkOwner(file);
        Configuration configuration = load();
        Path dataDir = configuration.node().dataDir();
        RootGuard.checkOwner(dataDir);
        // a volume can belong to root, and be writable for the service's group
        RootGuard.checkOwner(dataDir.resolve("node.json"));
        return configuration;
    }
}

package io.heliograph.daemon.cli;

import io.heliograph.daemon.config.Configuration;
import io.heliograph.daemon.config.ConfigurationException;
import io.heliograph.daemon.config.ConfigurationLoader;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The option {@code --config}. */
final class ConfigOption {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The node's configuration file. Default: $HELIOGRAPH_CONFIG, or else"
                    + " /etc/heliograph/heliograph.yaml.")
    Path file = Path.of(System.getenv().getOrDefault("HELIOGRAPH_CONFIG", "/etc/heliograph/heliograph.yaml"));

    /**
     * Reads the file.
     *
     * @throws ConfigurationException with all problems
     */
    Configuration load() throws ConfigurationException {
        return ConfigurationLoader.load(file, System.getenv());
    }
}

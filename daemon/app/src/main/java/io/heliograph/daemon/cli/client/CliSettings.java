package io.heliograph.daemon.cli.client;

import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.ConfigurationSource;
import io.heliograph.core.config.Section;
import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.CliException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The user's settings, {@code cli.yaml}: defaults for what neither the command line nor the environment sets. File
 * names are relative to the directory of {@code cli.yaml}; {@code ~/} is the home directory.
 */
public final class CliSettings {

    private final List<Endpoint> endpoints = new ArrayList<>();
    private final Map<String, Path> files = new HashMap<>();
    private final Map<String, String> places = new HashMap<>();
    private boolean isJson;

    private CliSettings() {}

    /**
     * Settings without values when there is no file.
     *
     * @throws CliException with exit code 2 and all problems, one line each
     */
    public static CliSettings read(CliEnvironment environment) {
        CliSettings settings = new CliSettings();
        Optional<Path> file = environment.settingsFile().filter(Files::exists);
        if (file.isPresent()) {
            try {
                settings.read(file.get(), environment.home());
            } catch (ConfigurationException e) {
                throw CliException.usage(String.valueOf(e.getMessage()));
            }
        }
        return settings;
    }

    private void read(Path file, Optional<Path> home) throws ConfigurationException {
        ConfigurationSource source = new ConfigurationSource(file, Map.of());
        Section root = source.read();
        for (String url : root.texts("endpoints", "")) {
            try {
                endpoints.add(Endpoint.parse(url));
            } catch (CliException e) {
                root.problem("endpoints", e.message());
            }
        }
        for (String key : List.of("token-file", "ca", "certificate", "key")) {
            root.text(key).ifPresent(name -> {
                boolean isBelowHome = name.startsWith("~/") && home.isPresent();
                try {
                    files.put(key, isBelowHome ? home.get().resolve(name.substring(2)) : source.resolve(name));
                } catch (IllegalArgumentException e) {
                    root.problem(key, String.valueOf(e.getMessage()));
                }
                places.put(key, root.place(key));
            });
        }
        if (files.containsKey("certificate") != files.containsKey("key")) {
            String given = files.containsKey("key") ? "key" : "certificate";
            root.problem(given, "certificate and key belong together: set both");
        }
        isJson = root.choice("output", List.of("text", "json")).equals(Optional.of("json"));
        root.done();
        source.throwProblems();
    }

    /** The file set by {@code key}. */
    public Optional<Path> path(String key) {
        return Optional.ofNullable(files.get(key));
    }

    /** File, line and key of a setting, for error messages about its value. */
    public String place(String key) {
        return places.getOrDefault(key, key);
    }

    /** The configured endpoints; may be empty. */
    public List<Endpoint> endpoints() {
        return endpoints;
    }

    /** Whether the default output format is JSON. */
    public boolean json() {
        return isJson;
    }
}

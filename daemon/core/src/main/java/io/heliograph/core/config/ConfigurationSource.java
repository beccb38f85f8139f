package io.heliograph.core.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/** A YAML file with the environment variables that override it. Collects the problems found in both. */
public final class ConfigurationSource {

    private static final int MIB = 1024 * 1024;

    /** Bounds the memory for problems of a hostile file. */
    private static final int MAX_PROBLEMS = 1_000;

    private static final int MAX_DEPTH = 50;
    private static final String VARIABLE_PREFIX = "HELIOGRAPH_";

    /** Variables of the start script, the command line, the hooks and the Compose file, which override no key. */
    private static final Pattern OTHER_VARIABLE = Pattern.compile(
            VARIABLE_PREFIX + "(HOME|JAVA_OPTS|CONFIG|ENDPOINTS|TOKEN|TOKEN_FILE|CACHE_DIR|CLI|SECONDS|IMAGE"
                    + "|HOOK|ATTEMPT|CLUSTER|KIND|(OLD_MASTER|NEW_MASTER|SERVER|DONOR)_(HOST|PORT)"
                    + "|PRODUCT|SERVER_STATE|(SERVER|ERRANT)_GTIDS)");

    private final Path file;
    private final Map<String, String> environment;
    private final Set<String> usedVariables = new HashSet<>();
    private final Map<String, Variable> defaults = new HashMap<>();
    private final List<Problem> problems = new ArrayList<>();

    public ConfigurationSource(Path file, Map<String, String> environment) {
        this.file = file;
        this.environment = environment;
    }

    /**
     * Reads the file.
     *
     * @throws ConfigurationException with all problems so far, when the file cannot be read or is not YAML
     */
    public Section read() throws ConfigurationException {
        return read(() -> Files.newInputStream(file), 1);
    }

    /** Opens the content of a file. */
    public interface Content {
        InputStream open() throws IOException;
    }

    /** As {@link #read()}, for content that may come from a pipe, or be larger than 1 MiB. */
    public Section read(Content content, int maxMiB) throws ConfigurationException {
        LoaderOptions options = new LoaderOptions();
        options.setCodePointLimit(maxMiB * MIB);
        options.setMaxAliasesForCollections(Integer.MAX_VALUE); // expandedSize is the limit
        try {
            Node root = new Yaml(options).compose(new StringReader(text(content, maxMiB)));
            if (root != null) {
                expandedSize(root, 0, maxMiB);
            }
            return new Section(this, "", root);
        } catch (NoSuchFileException e) {
            throw fatal(0, "there is no such file");
        } catch (AccessDeniedException e) {
            throw fatal(0, "cannot be read: permission denied");
        } catch (CharacterCodingException e) {
            throw fatal(0, "is not UTF-8 text");
        } catch (IOException e) {
            throw fatal(0, "cannot be read: " + e.getMessage());
        } catch (MarkedYAMLException e) {
            int line = e.getProblemMark() == null ? 0 : e.getProblemMark().getLine() + 1;
            throw fatal(line, "is not YAML: " + (e.getContext() == null ? "" : e.getContext() + ", ") + e.getProblem());
        } catch (YAMLException e) {
            String reason = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            throw fatal(0, "is not YAML: " + reason);
        }
    }

    private String text(Content content, int maxMiB) throws IOException, ConfigurationException {
        byte[] bytes;
        try (InputStream in = content.open()) {
            bytes = in.readNBytes(maxMiB * MIB + 1);
        }
        if (bytes.length > maxMiB * MIB) {
            throw fatal(0, "is larger than " + maxMiB + " MiB");
        }
        return StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes))
                .toString();
    }

    /** Counts a value again for each alias of it, so that a small file cannot stand for a huge or endless one. */
    private long expandedSize(Node node, int depth, int maxMiB) throws ConfigurationException {
        if (node instanceof ScalarNode scalar) {
            return scalar.getValue().length();
        } else if (depth > MAX_DEPTH) {
            throw fatal(0, "nests more than " + MAX_DEPTH + " levels when its anchors are expanded");
        }
        List<Node> children = node instanceof MappingNode mapping
                ? mapping.getValue().stream()
                        .flatMap(tuple -> Stream.of(tuple.getKeyNode(), tuple.getValueNode()))
                        .toList()
                : node instanceof SequenceNode sequence ? sequence.getValue() : List.of();
        long size = 0;
        for (Node child : children) {
            size += 1 + expandedSize(child, depth + 1, maxMiB);
            if (size > (long) maxMiB * MIB) {
                throw fatal(0, "is larger than " + maxMiB + " MiB when its anchors are expanded");
            }
        }
        return size;
    }

    private ConfigurationException fatal(int line, String message) {
        problem(line, "", message);
        return new ConfigurationException(problems);
    }

    /** An environment variable, and the value that it gives a key. */
    record Variable(String name, String value) {}

    /** Values from variables of other programs, by the dotted path of their key. */
    Map<String, Variable> defaults() {
        return defaults;
    }

    /** Whether the environment can override any key. */
    boolean hasVariables() {
        return !environment.isEmpty() || !defaults.isEmpty();
    }

    /** The value of an environment variable; marks the variable as used. */
    Optional<String> variable(String name) {
        usedVariables.add(name);
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
    }

    /**
     * Resolves a file name in the configuration, relative to the directory of the configuration file.
     *
     * @throws IllegalArgumentException as {@link FileNames#resolve}
     */
    public Path resolve(String name) {
        return FileNames.resolve(file.toAbsolutePath().resolveSibling(""), name).normalize();
    }

    /**
     * @param line 1 for the first line, 0 for the whole file
     */
    public void problem(int line, String key, String message) {
        add(new Problem(place(line), key, message));
    }

    /** File and line for a message. */
    String place(int line) {
        return line == 0 ? file.toString() : file + ":" + line;
    }

    void add(Problem problem) {
        if (acceptsProblems()) {
            problems.add(
                    problems.size() < MAX_PROBLEMS
                            ? problem
                            : new Problem(file.toString(), "", "has more than " + MAX_PROBLEMS + " problems"));
        }
    }

    /** Whether further problems are still recorded. */
    boolean acceptsProblems() {
        return problems.size() <= MAX_PROBLEMS;
    }

    /** Records a problem for every {@code HELIOGRAPH_} variable that overrides no key. */
    void reportUnknownVariables() {
        environment.keySet().stream()
                .filter(name -> name.startsWith(VARIABLE_PREFIX))
                .filter(name -> !usedVariables.contains(name)
                        && !OTHER_VARIABLE.matcher(name).matches())
                .sorted()
                .forEach(name -> add(new Problem("environment " + name, "", "does not override any key")));
    }

    public List<Problem> problems() {
        return problems;
    }

    /**
     * @throws ConfigurationException when there are problems; in the order of their lines, and then those without a
     *     line
     */
    public void throwProblems() throws ConfigurationException {
        if (!problems.isEmpty()) {
            throw new ConfigurationException(problems.stream()
                    .sorted(Comparator.comparingInt(this::line))
                    .toList());
        }
    }

    private int line(Problem problem) {
        String prefix = file + ":";
        String number = problem.where().startsWith(prefix) ? problem.where().substring(prefix.length()) : "";
        return number.matches("[0-9]{1,9}") ? Integer.parseInt(number) : Integer.MAX_VALUE;
    }
}

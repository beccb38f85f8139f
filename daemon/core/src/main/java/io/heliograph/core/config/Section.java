package io.heliograph.core.config;

import io.heliograph.core.config.ConfigurationSource.Variable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * One YAML mapping of a configuration file. Environment variables override its values. {@link #done} reports the keys
 * that were never read.
 */
public final class Section {

    /**
     * Longer keys and values are rejected, because parsers of values may need time or stack in proportion to the
     * length.
     */
    private static final int MAX_KEY_CHARS = 512;

    private static final int MAX_VALUE_CHARS = 16 * 1024;
    private static final Pattern SEPARATOR = Pattern.compile("[^A-Z0-9]");
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");
    private static final int MAX_ITEMS = 256;

    private final ConfigurationSource source;
    private final String path;
    private final int line;
    private final Map<String, NodeTuple> values = new LinkedHashMap<>();
    private final Map<String, Section> blocks = new LinkedHashMap<>();
    private final Set<String> known = new LinkedHashSet<>();

    /**
     * @param path dotted path of the block; empty for the root of a file
     * @param node null for a block that is not in the file
     */
    Section(ConfigurationSource source, String path, @Nullable Node node) {
        this.source = source;
        this.path = path;
        this.line = node == null ? 0 : lineOf(node);
        if (node instanceof MappingNode mapping) {
            mapping.getValue().stream().filter(tuple -> !isMerge(tuple)).forEach(this::add);
            merge(mapping);
        } else if (node != null && !isEmpty(node)) {
            source.problem(line, path, "should be a block of keys");
        }
    }

    /** Whether a key has no value. */
    private static boolean isEmpty(Node node) {
        return node instanceof ScalarNode scalar && scalar.getValue().isEmpty();
    }

    private static int lineOf(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    private static boolean isMerge(NodeTuple tuple) {
        return tuple.getKeyNode().getTag().equals(Tag.MERGE);
    }

    /**
     * Adds the keys of the blocks under {@code <<} that are not set yet (https://yaml.org/type/merge.html). SnakeYAML
     * would merge before {@link ConfigurationSource} has limited the size of the result.
     */
    private void merge(MappingNode mapping) {
        for (NodeTuple tuple : mapping.getValue()) {
            if (isMerge(tuple)) {
                Node value = tuple.getValueNode();
                for (Node block : value instanceof SequenceNode several ? several.getValue() : List.of(value)) {
                    new Section(source, path, block).values.forEach(values::putIfAbsent);
                }
            }
        }
    }

    private void add(NodeTuple tuple) {
        if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
            source.problem(lineOf(tuple.getKeyNode()), path, "a key should be a plain word");
        } else if (key.getValue().length() > MAX_KEY_CHARS) {
            source.problem(
                    lineOf(key), at(key.getValue()), "is too long; the limit is " + MAX_KEY_CHARS + " characters");
        } else if (values.putIfAbsent(key.getValue(), tuple) != null) {
            source.problem(lineOf(key), at(key.getValue()), "is given twice");
        }
    }

    private String at(String key) {
        return path.isEmpty() || key.isEmpty() ? path + key : path + "." + key;
    }

    private static String variable(String path) {
        return "HELIOGRAPH_" + SEPARATOR.matcher(path.toUpperCase(Locale.ROOT)).replaceAll("_");
    }

    private Optional<String> overridden(String key) {
        return variableOf(key).map(Variable::value);
    }

    private Optional<Variable> variableOf(String key) {
        if (!source.hasVariables()) {
            return Optional.empty(); // a clusters file can have 100,000 keys, whose names need not be converted
        }
        String name = variable(at(key));
        return source.variable(name)
                .map(value -> new Variable(name, value))
                .or(() -> Optional.ofNullable(source.defaults().get(at(key))));
    }

    /** Gives a key that is not set a value from this environment variable. */
    void setDefault(String key, String variable, String value) {
        source.defaults().put(at(key), new Variable(variable, value));
    }

    private @Nullable Node node(String key) {
        NodeTuple tuple = values.get(key);
        return tuple == null ? null : tuple.getValueNode();
    }

    private String where(String key) {
        Node node = node(key);
        return variableOf(key)
                .map(variable -> "environment " + variable.name())
                .orElseGet(() -> source.place(node == null ? line : lineOf(node)));
    }

    /** Records a problem with the value of {@code key}, or with this block if it is empty. */
    public void problem(String key, String message) {
        source.add(new Problem(where(key), at(key), message));
    }

    /**
     * As {@link #problem(String, String)}, at the line of the last item with this text in the list under {@code key}.
     */
    public void problem(String key, String item, String message) {
        List<Node> items = node(key) instanceof SequenceNode sequence ? sequence.getValue() : List.of();
        items.stream()
                .filter(each ->
                        each instanceof ScalarNode scalar && scalar.getValue().equals(item))
                .reduce((first, second) -> second)
                .ifPresentOrElse(each -> source.problem(lineOf(each), at(key), message), () -> problem(key, message));
    }

    /** File, line and path of {@code key}, for messages about its value. */
    public String place(String key) {
        return where(key) + ": " + at(key);
    }

    /** Whether the file or the environment sets {@code key}. In the environment, it can be a path below this block. */
    boolean has(String key) {
        return values.containsKey(key) || overridden(key).isPresent();
    }

    /** Whether the file sets {@code key}. */
    public boolean isWritten(String key) {
        known.add(key);
        return values.containsKey(key);
    }

    /** Whether {@code key} has one value, or none, instead of a list or a block. */
    public boolean isValue(String key) {
        return overridden(key).isPresent() || node(key) instanceof ScalarNode;
    }

    /** The value; empty when {@code key} is not set, or after recording a problem. */
    public Optional<String> text(String key) {
        known.add(key);
        Node node = node(key);
        Optional<String> overridden = overridden(key);
        if (overridden.isPresent() || node == null) {
            return overridden.filter(text -> isPrintable(key, text));
        }
        if (!(node instanceof ScalarNode scalar)) {
            problem(key, "should be one value");
        } else if (scalar.getValue().isEmpty()) {
            problem(key, "has no value");
        } else if (isPrintable(key, scalar.getValue())) {
            return Optional.of(scalar.getValue());
        }
        return Optional.empty();
    }

    /** The value of a required key; the empty string after recording a problem. */
    String required(String key) {
        Optional<String> text = text(key);
        require(key);
        return text.orElse("");
    }

    /** Records a problem if {@code key} is not set. */
    public void require(String key) {
        if (!has(key)) {
            problem(key, "is missing");
        }
    }

    /** The text as it is written: it can be empty, and have several lines. No variable overrides it. */
    String template(String key) {
        known.add(key);
        if (node(key) instanceof ScalarNode scalar) {
            return scalar.getValue();
        }
        problem(key, "should be one value");
        return "";
    }

    /** No valid value contains control characters. */
    private boolean isPrintable(String key, String value) {
        Matcher control = CONTROL.matcher(value);
        if (value.length() > MAX_VALUE_CHARS) {
            problem(key, "has " + value.length() + " characters; the limit is " + MAX_VALUE_CHARS);
        } else if (control.find()) {
            int at = control.start();
            problem(
                    key,
                    String.format("has a control character, U+%04X, at position %d", (int) value.charAt(at), at + 1));
        } else {
            return true;
        }
        return false;
    }

    /** One of these words; empty when {@code key} is not set, or after recording a problem. */
    public Optional<String> choice(String key, Collection<String> words) {
        Optional<String> text = text(key);
        if (text.isPresent() && !words.contains(text.get())) {
            problem(key, "'" + text.get() + "' is not one of " + String.join(", ", words));
        }
        return text.filter(words::contains);
    }

    /** True or false, in any case; empty when {@code key} is not set, or after recording a problem. */
    public Optional<Boolean> flag(String key) {
        Optional<String> text = text(key);
        if (text.isPresent() && !text.get().matches("(?i)true|false")) {
            problem(key, "should be true or false, not '" + text.get() + "'");
            return Optional.empty();
        }
        return text.map(Boolean::parseBoolean);
    }

    /** A list of texts, or one text with commas between them. */
    public List<String> texts(String key, String fallback) {
        if (isValue(key) || !(node(key) instanceof SequenceNode sequence)) {
            return Stream.of(text(key).orElse(fallback).split("[, ]+"))
                    .filter(text -> !text.isEmpty())
                    .toList();
        }
        known.add(key);
        List<String> texts = new ArrayList<>();
        for (Node item : sequence.getValue()) {
            if (!(item instanceof ScalarNode scalar)) {
                problem(key, "should be a list of single values");
            } else if (isPrintable(key, scalar.getValue())) {
                texts.add(scalar.getValue());
            }
        }
        return texts;
    }

    /** A path relative to the directory of the file. */
    Path resolve(String name) {
        return source.resolve(name);
    }

    /** The block under {@code key}; without keys when {@code key} is not set. */
    public Section section(String key) {
        known.add(key);
        return blocks.computeIfAbsent(key, name -> new Section(source, at(name), node(name)));
    }

    /** Whether further problems are still recorded. */
    public boolean acceptsProblems() {
        return source.acceptsProblems();
    }

    /** All keys of this block, in the order of the file. */
    public Set<String> keys() {
        return values.keySet();
    }

    /** The blocks of the list under {@code key}; the path of each ends in its {@code name}, or its position. */
    List<Section> list(String key) {
        known.add(key);
        Node node = node(key);
        if (node == null || isEmpty(node)) {
            return List.of();
        }
        if (!(node instanceof SequenceNode sequence)) {
            problem(key, "should be a list");
            return List.of();
        }
        int size = sequence.getValue().size();
        if (size > MAX_ITEMS) {
            problem(key, "has " + size + " items; the limit is " + MAX_ITEMS);
            return List.of();
        }
        List<Section> items = new ArrayList<>();
        for (Node item : sequence.getValue()) {
            items.add(new Section(source, at(key) + "." + nameOf(item, items.size() + 1), item));
        }
        return items;
    }

    private static String nameOf(Node item, int position) {
        if (item instanceof MappingNode mapping) {
            for (NodeTuple tuple : mapping.getValue()) {
                if (tuple.getKeyNode() instanceof ScalarNode key
                        && key.getValue().equals("name")
                        && tuple.getValueNode() instanceof ScalarNode value) {
                    return value.getValue();
                }
            }
        }
        return Integer.toString(position);
    }

    /**
     * Call after reading all keys: records a problem for every key that was not requested, and suggests a similar one.
     */
    public void done() {
        for (Map.Entry<String, NodeTuple> entry : values.entrySet()) {
            if (!known.contains(entry.getKey()) && source.acceptsProblems()) {
                source.problem(
                        lineOf(entry.getValue().getKeyNode()),
                        at(entry.getKey()),
                        "is not a known key" + Suggestion.forKey(at(entry.getKey()), known, entry.getKey()));
            }
        }
    }
}

package io.heliograph.core.config;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Generates the tables of {@code docs/reference/configuration.md} from {@link Configuration} and its comments. */
final class KeyPage {

    private static final Path RECORDS =
            Path.of("src", "main", "java", "io", "heliograph", "core", "config", "Configuration.java");
    private static final int STORE_TYPES = Configuration.Store.class.getPermittedSubclasses().length;
    private static final Pattern COMMENT =
            Pattern.compile("(?s)/\\*\\*((?:(?!\\*/).)*)\\*/\\s*(?:public |default )?(?:record|String) (\\w+)");
    private static final Pattern PARAMETER = Pattern.compile("@param (\\w+) (.+?)(?= @param |$)");

    /**
     * A row of the page.
     *
     * @param path contains {@code <name>} for a name that the operator chooses, and {@code []} for a list item
     * @param words all values, if there are only a few
     * @param needed when the key is required; empty for never
     * @param change how a changed value takes effect: {@code restart} or {@code reload}
     * @param variable environment variable; empty for none
     */
    record Row(
            String path,
            String type,
            List<String> words,
            String fallback,
            String needed,
            String change,
            String variable,
            String meaning) {

        /** The parent block; empty for top-level keys. */
        String parent() {
            return path.contains(".") ? path.substring(0, path.lastIndexOf('.')) : "";
        }
    }

    private final Map<String, String> meanings = new HashMap<>();
    /** All keys with the types of stores that have them; empty for keys outside of stores. */
    private final Map<Row, Set<String>> rows = new LinkedHashMap<>();

    private KeyPage() throws IOException {
        COMMENT.matcher(Files.readString(RECORDS)).results().forEach(found -> {
            String text = found.group(1).replaceAll("\\s*\n\\s*\\*\\s*", " ").strip();
            meanings.put(found.group(2), text);
            PARAMETER
                    .matcher(text)
                    .results()
                    .forEach(each -> meanings.put(found.group(2) + "." + each.group(1), each.group(2)));
        });
        add("", Configuration.class, "yes", "restart", Set.of());
    }

    static Map<Row, Set<String>> rows() throws IOException {
        return new KeyPage().rows;
    }

    private void add(String block, Class<?> type, String needed, String change, Set<String> store) {
        for (RecordComponent component : type.getRecordComponents()) {
            Key key = component.getAnnotation(Key.class);
            if (key != null) {
                add(block + Binder.nameOf(component), component, key, needed, key.reload() ? "reload" : change, store);
            }
        }
    }

    private void add(String path, RecordComponent component, Key key, String needed, String change, Set<String> store) {
        Class<?> type = Binder.typeOf(component);
        boolean isMap = type == Map.class;
        Class<?> value = isMap ? Binder.itemOf(component) : type;
        if (type == List.class && Binder.itemOf(component).isSealed()) {
            Map<String, Class<?>> types = Binder.namesOf(Binder.itemOf(component));
            types.forEach((name, each) -> {
                add(path + "[].type", "", List.copyOf(types.keySet()), "", "in each", change, Set.of(name), "type");
                add(path + "[].", each, "in each", change, Set.of(name));
            });
        } else if (value.isRecord()) {
            boolean isOptional = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
            if (key.none()) {
                add(path, "none, or a block", List.of(), "", "", change, store, meaningKey(component));
            }
            String block = key.inline() ? path.substring(0, path.lastIndexOf('.')) : path + (isMap ? ".<name>" : "");
            add(block + ".", value, isMap ? "in each" : isOptional ? "with `" + path + "`" : needed, change, store);
        } else {
            List<String> words = value == boolean.class
                    ? List.of("true", "false")
                    : value.isEnum() ? Binder.wordsOf(value) : List.of();
            String text = value == Duration.class
                    ? "duration, " + key.range()
                    : value == int.class
                            ? "number, " + key.range()
                            : !key.type().isEmpty() ? key.type() : value == Path.class ? "file" : "text";
            add(
                    path + (isMap ? ".<name>" : ""),
                    text,
                    words,
                    key.fallback(),
                    key.required() || Binder.isRequired(component) ? needed : "",
                    change,
                    store,
                    meaningKey(component));
        }
    }

    private static String meaningKey(RecordComponent component) {
        return component.getDeclaringRecord().getSimpleName() + "." + component.getName();
    }

    private void add(
            String path,
            String type,
            List<String> words,
            String fallback,
            String needed,
            String change,
            Set<String> store,
            String meaning) {
        Row row = new Row(
                path,
                words.isEmpty() ? type : "one of " + String.join(", ", words),
                words,
                fallback,
                needed,
                change,
                type.equals("value template") ? "" : variable(path),
                meanings.getOrDefault(meaning, meanings.getOrDefault(meaning.replaceFirst(".*\\.", ""), "")));
        rows.computeIfAbsent(row, any -> new TreeSet<>()).addAll(store);
    }

    static String tables() throws IOException {
        Map<String, StringBuilder> tables = new LinkedHashMap<>();
        Map<Row, Set<String>> rows = rows();
        Stream.of(true, false)
                .forEach(isCommon -> rows.forEach((row, stores) -> {
                    if (isCommon == (stores.isEmpty() || stores.size() == STORE_TYPES)) {
                        String section =
                                row.parent().isEmpty() ? "group" : row.path().split("[.\\[]")[0];
                        tables.computeIfAbsent(section, name -> new StringBuilder(head(name, !stores.isEmpty())))
                                .append(line(row, stores));
                    }
                }));
        return String.join("", tables.values());
    }

    private static String head(String section, boolean isStore) {
        String columns = "| key | " + (isStore ? "stores | " : "")
                + "type and range | default | needed | after a change | variable | meaning |\n";
        return "\n## " + section + "\n\n" + columns + columns.replaceAll("[^|\n]+", "---");
    }

    private static String line(Row row, Set<String> stores) {
        String types = stores.size() == STORE_TYPES ? "all" : String.join(", ", stores);
        return "| `" + row.path() + "` | "
                + (stores.isEmpty() ? "" : types + " | ")
                + row.type() + " | "
                + (row.fallback().isEmpty() ? "" : "`" + row.fallback() + "`") + " | "
                + row.needed() + " | "
                + row.change() + " | "
                + (row.variable().isEmpty() ? "" : "`" + row.variable() + "`") + " | "
                + row.meaning() + " |\n";
    }

    static String variable(String path) {
        return "HELIOGRAPH_"
                + path.replace("[]", ".<name>").toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9<>]", "_");
    }
}

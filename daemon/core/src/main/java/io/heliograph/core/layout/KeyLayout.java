package io.heliograph.core.layout;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.command.Master;
import io.heliograph.kv.Entry;
import io.heliograph.kv.MasterService;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Defines the keys and values that publish a cluster's master in a store, and whether there is a service, too. Plain
 * entries do not change.
 *
 * <p>Threads: any.
 */
public final class KeyLayout {

    /** The five keys of {@link io.heliograph.command.Master#entries}. */
    public static final KeyLayout CLASSIC = new KeyLayout(List.of(), Optional.empty(), "", null);

    /** Maximum number of keys in a layout. */
    public static final int MAX_KEYS = 32;

    private static final Map<String, String> CLASSIC_KEYS = classicKeys();
    private static final Pattern JSON_MASTER = Pattern.compile("\\{\"master\":\"([^\"]*)\"");

    private record Line(KeyTemplate key, ValueTemplate value) {}

    private final List<Line> lines;
    private final Optional<KeyTemplate> json;
    private final String prefix;
    private final @Nullable ServiceTemplate services;

    private final boolean omitsPlainEntries;

    private KeyLayout(List<Line> lines, Optional<KeyTemplate> json, String prefix, @Nullable ServiceTemplate services) {
        this(lines, json, prefix, services, false);
    }

    private KeyLayout(
            List<Line> lines,
            Optional<KeyTemplate> json,
            String prefix,
            @Nullable ServiceTemplate services,
            boolean omitsPlainEntries) {
        this.omitsPlainEntries = omitsPlainEntries;
        this.lines = List.copyOf(lines);
        this.json = json;
        this.prefix = prefix;
        this.services = services;
    }

    /**
     * @param keys key templates and their value templates, head key first; the classic ones if empty, none if the map
     *     is empty
     * @param json key template for a JSON object with master, revision and time; the last key of the write set
     * @param prefix key prefix of masters
     * @throws IllegalArgumentException if a template is invalid, or if two templates can give the same key
     */
    public static KeyLayout of(Optional<Map<String, String>> keys, Optional<String> json, String prefix) {
        if (keys.isEmpty() && json.isEmpty()) {
            return CLASSIC;
        }
        KeyLayout layout = new KeyLayout(lines(keys.orElse(CLASSIC_KEYS)), json.map(KeyTemplate::new), prefix, null);
        layout.check();
        return layout;
    }

    /** The classic keys of the masters with this key prefix, and nothing else. */
    public static KeyLayout mastersOnly(String prefix) {
        return new KeyLayout(List.of(), Optional.empty(), prefix, null, true);
    }

    private static List<Line> lines(Map<String, String> keys) {
        return keys.entrySet().stream()
                .map(each -> new Line(new KeyTemplate(each.getKey()), new ValueTemplate(each.getValue())))
                .toList();
    }

    /**
     * This layout, with a service for each master.
     *
     * @param masterPrefix key prefix of masters; those with another prefix have no service
     */
    public KeyLayout withServices(String masterPrefix, ServiceTemplate template) {
        return new KeyLayout(lines, json, masterPrefix, template);
    }

    private static Map<String, String> classicKeys() {
        Map<String, String> classic = new LinkedHashMap<>();
        classic.put("{prefix}/{alias}", "{master}");
        classic.put("{prefix}/{alias}/hostname", "{host}");
        classic.put("{prefix}/{alias}/port", "{port}");
        classic.put("{prefix}/{alias}/ipv4", "{ipv4}");
        classic.put("{prefix}/{alias}/ipv6", "{ipv6}");
        return classic;
    }

    private void check() {
        List<KeyTemplate> templates = templates();
        if (templates.isEmpty()) {
            throw new IllegalArgumentException("a layout needs a key");
        }
        if (templates.size() > MAX_KEYS) {
            throw new IllegalArgumentException("a layout has " + templates.size() + " keys; the limit is " + MAX_KEYS);
        }
        for (int i = 0; i < templates.size(); i++) {
            for (int k = i + 1; k < templates.size(); k++) {
                if (templates.get(i).clashesWith(templates.get(k), prefix)) {
                    throw new IllegalArgumentException(
                            "keys '" + templates.get(i).text() + "' and '"
                                    + templates.get(k).text() + "' can be the same key");
                }
            }
        }
    }

    private List<KeyTemplate> templates() {
        List<KeyTemplate> templates = new ArrayList<>();
        lines.forEach(line -> templates.add(line.key()));
        json.ifPresent(templates::add);
        return templates;
    }

    /** Whether the keys are the classic five. Only then can a plain entry have a key that a master could have. */
    public boolean isClassic() {
        return lines.isEmpty() && json.isEmpty();
    }

    /**
     * Converts a write set to this layout. The revision stays the same.
     *
     * @return empty if the master has another prefix than the configured one and the head key of the layout has none:
     *     then the key belongs to the cluster with the configured prefix. Also for what {@link #mastersOnly} omits
     * @throws IllegalArgumentException if a plain entry, or its deletion, uses a key that this layout reserves for
     *     masters
     */
    public Optional<WriteSet> arrange(WriteSet set) {
        if (omitsPlainEntries) {
            return PublishedMaster.of(set)
                    .filter(master -> master.prefix().equals(prefix))
                    .map(master -> set);
        } else if (isClassic() && services == null) {
            return Optional.of(set);
        }
        Optional<PublishedMaster> published = PublishedMaster.of(set);
        if (published.isEmpty()) {
            return Optional.of(isClassic() ? set : plain(set));
        }
        Optional<WriteSet> arranged = isClassic() ? Optional.of(set) : arrange(set, published.get());
        ServiceTemplate template = services;
        return template != null && published.get().prefix().equals(prefix)
                ? arranged.map(each -> each.withService(service(template, published.get())))
                : arranged;
    }

    private static MasterService service(ServiceTemplate template, PublishedMaster published) {
        Master master = published.masterOrNull();
        return master == null
                ? template.service(published.alias(), "", 0)
                : template.service(
                        published.alias(),
                        master.ipv4().isEmpty() ? master.ipv6() : master.ipv4(),
                        master.address().port());
    }

    /** The write set with empty values if it publishes a master; plain entries stay. */
    public static WriteSet withoutMaster(WriteSet set) {
        return publishesMaster(set) ? set.blank() : set;
    }

    /** The write set, in the classic layout and without a time, that empties the keys of the master with this head. */
    public static WriteSet blank(String head, Revision revision) {
        return new WriteSet(
                revision,
                PublishedMaster.SUFFIXES.stream()
                        .map(suffix -> new Entry(head + suffix, ""))
                        .toList());
    }

    /** Whether the write set has the keys of a cluster. */
    public static boolean publishesMaster(WriteSet set) {
        return !set.isDeletion() && PublishedMaster.of(set).isPresent();
    }

    private WriteSet plain(WriteSet set) {
        for (String key : set.keys()) {
            if (templates().stream().anyMatch(template -> template.matches(key, prefix))) {
                throw new IllegalArgumentException("key '" + key + "' is reserved for masters by this store's layout");
            }
        }
        return set;
    }

    private Optional<WriteSet> arrange(WriteSet set, PublishedMaster published) {
        Master master = published.masterOrNull();
        boolean isConfigured = published.prefix().equals(prefix);
        if (!isConfigured && !templates().get(0).hasPrefix()) {
            return Optional.empty();
        }
        List<Entry> entries = new ArrayList<>();
        for (Line line : lines) {
            if (isConfigured || line.key().hasPrefix()) {
                String value = master == null ? "" : line.value().value(published.alias(), master);
                entries.add(new Entry(line.key().key(published.prefix(), published.alias()), value));
            }
        }
        json.filter(key -> isConfigured || key.hasPrefix())
                .ifPresent(key -> entries.add(new Entry(
                        key.key(published.prefix(), published.alias()), set.isDeletion() ? "" : json(set, master))));
        return Optional.of(new WriteSet(set.revision(), set.decidedAt(), set.action(), entries));
    }

    private static String json(WriteSet set, @Nullable Master master) {
        ObjectNode object = JsonNodeFactory.instance
                .objectNode()
                .put("master", master == null ? "" : master.address().toString())
                .put("revision", set.revision().value());
        if (set.decidedAt() > 0) {
            object.put("time", Instant.ofEpochMilli(set.decidedAt()).toString());
        }
        return object.toString();
    }

    /**
     * The inverse of {@link #arrange}.
     *
     * @param stored returns the value of a key in the store, empty if the key is missing
     */
    public StoredMaster read(String masterPrefix, String alias, Function<String, String> stored) {
        Map<String, String> values = new HashMap<>();
        json.map(key -> JSON_MASTER.matcher(stored.apply(key.key(masterPrefix, alias))))
                .filter(Matcher::lookingAt)
                .ifPresent(found -> values.put("master", found.group(1)));
        for (Line line : isClassic() ? lines(CLASSIC_KEYS) : lines) {
            values.putAll(line.value().parse(stored.apply(line.key().key(masterPrefix, alias))));
        }
        values.remove("alias");
        return new StoredMaster(values);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof KeyLayout that
                && lines.equals(that.lines)
                && json.equals(that.json)
                && prefix.equals(that.prefix)
                && omitsPlainEntries == that.omitsPlainEntries
                && Objects.equals(services, that.services);
    }

    @Override
    public int hashCode() {
        return Objects.hash(lines, json, prefix, services, omitsPlainEntries);
    }

    /** Whether both layouts can use the same key for a master. */
    public boolean conflictsWith(KeyLayout other, String masterPrefix) {
        return templatesOrClassic().stream()
                .anyMatch(mine ->
                        other.templatesOrClassic().stream().anyMatch(theirs -> mine.clashesWith(theirs, masterPrefix)));
    }

    private List<KeyTemplate> templatesOrClassic() {
        return isClassic()
                ? CLASSIC_KEYS.keySet().stream().map(KeyTemplate::new).toList()
                : templates();
    }

    /** Whether this layout uses the key for a master, whatever the alias. */
    public boolean isForMasters(String key, String masterPrefix) {
        return isClassic()
                ? key.startsWith(masterPrefix + "/")
                : templates().stream().anyMatch(template -> template.matches(key, masterPrefix));
    }

    /**
     * Paths that contain all keys of masters, that of the head key first; an empty path if a key begins with the alias.
     */
    public Set<String> roots(String masterPrefix) {
        if (isClassic()) {
            return Set.of(masterPrefix);
        }
        Set<String> roots = new LinkedHashSet<>();
        templates().forEach(template -> roots.add(template.root(masterPrefix)));
        return roots;
    }
}

package io.heliograph.failover.db;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An immutable, thread-safe set of transactions, written like MySQL's {@code gtid_executed}:
 * {@code ORIGIN:1-5:7,ORIGIN:1-9} (MySQL manual, "GTID Format and Storage"). For MariaDB, an origin is
 * {@code DOMAIN-SERVER_ID}. PostgreSQL has one origin, its system identifier, and counts WAL bytes. The text is parsed
 * on first use.
 */
public final class GtidSet {

    /** The empty set, also used for a server without GTIDs. */
    public static final GtidSet NONE = new GtidSet("");

    private static final int MAX_INTERVALS = 100;

    /** A UUID, a colon and a tag of 32 characters. */
    private static final int MAX_ORIGIN_LENGTH = 69;

    /** Lower case and dashes, so that no other spelling can stand for the UUID of another server. */
    private static final Pattern MYSQL_ORIGIN =
            Pattern.compile("[a-z0-9]{1,8}-[0-9a-f-]{1,27}(:[a-z_][a-z0-9_]{0,31})?");

    private static final Pattern MARIADB_ORIGIN = Pattern.compile("\\d{1,10}-\\d{1,10}");

    private @Nullable String text;
    /** The intervals of each origin, each as its first and last number. */
    private volatile @Nullable Map<String, List<long[]>> origins;
    /** This set, plus the superseded transactions that {@link #having} added. */
    private final GtidSet all;

    private GtidSet(String text) {
        this.text = text;
        this.all = this;
    }

    private GtidSet(Map<String, List<long[]>> origins, @Nullable GtidSet all) {
        this.origins = origins;
        this.all = Objects.requireNonNullElse(all, this);
    }

    /** Never throws: a malformed text gives an empty set. */
    public static GtidSet parse(String text) {
        return text.isEmpty() ? NONE : new GtidSet(text);
    }

    /**
     * Parses MariaDB GTIDs, {@code DOMAIN-SERVER-NUMBER} separated by commas. Each one implies all lower numbers of its
     * origin.
     */
    public static GtidSet ofMariaDb(String gtids) {
        return parse(Arrays.stream(gtids.split(","))
                .map(String::strip)
                .filter(gtid -> !gtid.isEmpty())
                .map(gtid ->
                        gtid.substring(0, gtid.lastIndexOf('-')) + ":1-" + gtid.substring(gtid.lastIndexOf('-') + 1))
                .distinct()
                .collect(Collectors.joining(",")));
    }

    /** For each origin, the transactions from 1 to the given number. */
    public static GtidSet upTo(Map<String, Long> last) {
        Map<String, List<long[]>> origins = new HashMap<>();
        last.forEach((origin, number) -> origins.put(origin, List.of(new long[] {1, number})));
        return new GtidSet(origins, null);
    }

    /**
     * This set, extended by transactions that count only when it is the container in {@link #contains} or the argument
     * of {@link #subtract}. MariaDB's position omits earlier masters, although the server has their transactions.
     */
    GtidSet having(GtidSet others) {
        return others.isEmpty() ? this : new GtidSet(origins(), union(others));
    }

    public GtidSet union(GtidSet other) {
        if (isEmpty() || other.isEmpty()) {
            return isEmpty() ? other : this;
        }
        if (covers(origins(), other.origins())) {
            return new GtidSet(origins(), null);
        } else if (covers(other.origins(), origins())) {
            return new GtidSet(other.origins(), null);
        }
        Map<String, List<long[]>> both = new HashMap<>(origins());
        other.origins().forEach((origin, intervals) -> both.merge(origin, intervals, GtidSet::joined));
        return new GtidSet(both, null);
    }

    private static List<long[]> joined(List<long[]> one, List<long[]> other) {
        if (covers(one, other)) {
            return one;
        } else if (covers(other, one)) {
            return other;
        }
        List<long[]> joined = new ArrayList<>(one);
        joined.addAll(other);
        return sorted(joined);
    }

    /** A shortcut for the usual case, in which an origin has a single interval. False in every other case. */
    private static boolean covers(List<long[]> outer, List<long[]> inner) {
        return outer.size() == 1
                && inner.size() == 1
                && outer.get(0)[0] <= inner.get(0)[0]
                && inner.get(0)[0] <= inner.get(0)[1]
                && inner.get(0)[1] <= outer.get(0)[1];
    }

    /** The same shortcut for all origins. */
    private static boolean covers(Map<String, List<long[]>> outer, Map<String, List<long[]>> inner) {
        for (Map.Entry<String, List<long[]>> each : inner.entrySet()) {
            if (!covers(outer.getOrDefault(each.getKey(), List.of()), each.getValue())) {
                return false;
            }
        }
        return true;
    }

    /** The transactions that are in both sets. */
    public GtidSet intersection(GtidSet other) {
        return subtract(subtract(other));
    }

    /** The same transactions, with adjacent intervals joined. */
    public GtidSet compacted() {
        Map<String, Long> ends = new HashMap<>();
        origins().forEach((origin, intervals) -> ends.put(origin, last(intervals)));
        return upTo(ends).intersection(new GtidSet(origins(), null));
    }

    /**
     * As {@link #compacted}, but with at most {@value #MAX_INTERVALS} intervals, the lowest of each origin first. A
     * server must not be able to fill the Raft log.
     */
    public GtidSet abridged() {
        Map<String, List<long[]>> all = new TreeMap<>(compacted().origins());
        all.keySet().removeIf(origin -> origin.length() > MAX_ORIGIN_LENGTH);
        int perOrigin = Math.max(1, MAX_INTERVALS / Math.max(1, all.size()));
        Map<String, List<long[]>> kept = new HashMap<>();
        all.entrySet().stream()
                .limit(MAX_INTERVALS)
                .forEach(each -> kept.put(
                        each.getKey(), each.getValue().stream().limit(perOrigin).toList()));
        return new GtidSet(kept, null);
    }

    /** The transactions of the origins that the other set has, too. */
    GtidSet withOriginsOf(GtidSet other) {
        Map<String, List<long[]>> shared = new HashMap<>(origins());
        shared.keySet().retainAll(other.origins().keySet());
        return new GtidSet(shared, null);
    }

    /** The MariaDB transactions of the domains in which the other set has none. */
    public GtidSet outsideDomainsOf(GtidSet other) {
        Set<String> domains = other.lastByDomain().keySet();
        Map<String, List<long[]>> rest = new HashMap<>(origins());
        rest.keySet().removeIf(origin -> domains.contains(domainOf(origin)));
        return new GtidSet(rest, null);
    }

    /**
     * The lowest single GTIDs, as the server writes them. A MariaDB origin yields only its last GTID. The result is
     * safe in an SQL string: it is empty if any origin is not valid for this flavor.
     */
    public List<String> singleGtids(Flavor flavor, int limit) {
        boolean isMySql = flavor.hasUniqueId();
        if (!origins().keySet().stream().allMatch((isMySql ? MYSQL_ORIGIN : MARIADB_ORIGIN).asMatchPredicate())) {
            return List.of();
        }
        List<String> gtids = new ArrayList<>();
        new TreeMap<>((isMySql ? this : lastOfEachOrigin()).origins()).forEach((origin, intervals) -> {
            for (long[] each : intervals) {
                for (long number = each[0]; number <= each[1] && gtids.size() < limit; number++) {
                    gtids.add(origin + (isMySql ? ":" : "-") + number);
                }
            }
        });
        return gtids;
    }

    /** The last transaction of each origin. */
    public GtidSet lastOfEachOrigin() {
        Map<String, List<long[]>> ends = new HashMap<>(origins());
        ends.replaceAll((origin, intervals) -> List.of(new long[] {last(intervals), last(intervals)}));
        return new GtidSet(ends, null);
    }

    /** The transactions that originated on the server with this id. */
    public GtidSet of(String id) {
        Map<String, List<long[]>> some = new HashMap<>();
        origins().forEach((origin, intervals) -> {
            if (isOriginOf(origin, id)) {
                some.put(origin, intervals);
            }
        });
        return new GtidSet(some, null);
    }

    /**
     * Every GTID that the server with this id could issue, and that this set lacks. On MariaDB, the result covers
     * domain 0 and the domains of this set.
     */
    public GtidSet unusedBy(String id) {
        Map<String, Long> ends = new HashMap<>();
        long end = Long.MAX_VALUE - 1;
        of(id).origins().keySet().forEach(origin -> ends.put(origin, end));
        if (Flavor.ofId(id).hasUniqueId()) {
            ends.put(id, end);
        } else {
            ends.put("0-" + id, end);
            lastByDomain().keySet().forEach(domain -> ends.put(domain + id, end));
        }
        return upTo(ends).subtract(this);
    }

    /** MySQL can add a tag to its server_uuid; MariaDB puts a domain before its server_id. */
    private static boolean isOriginOf(String origin, String id) {
        return origin.equals(id)
                || (origin.startsWith(id) && origin.startsWith(":", id.length()))
                || (origin.endsWith(id) && origin.startsWith("-", origin.length() - id.length() - 1));
    }

    /** Removes each MariaDB origin whose last sequence number is below that of {@code position} in the same domain. */
    GtidSet notBefore(GtidSet position) {
        Map<String, List<long[]>> rest = new HashMap<>(origins());
        position.origins().forEach((origin, reached) -> {
            String domain = domainOf(origin);
            rest.entrySet().removeIf(each -> each.getKey().startsWith(domain) && last(each.getValue()) < last(reached));
        });
        return new GtidSet(rest, null);
    }

    /**
     * Keeps the MariaDB transactions whose sequence numbers follow the oldest entry that {@code history} has for their
     * domain; all if it has none.
     */
    GtidSet afterOldestOf(GtidSet history) {
        Map<String, Long> oldest = new HashMap<>();
        history.origins().forEach((origin, intervals) -> oldest.merge(domainOf(origin), last(intervals), Math::min));
        return after(oldest);
    }

    /** As {@link #afterOldestOf}, with the newest entry of each domain. */
    GtidSet afterNewestOf(GtidSet history) {
        return after(history.lastByDomain());
    }

    private GtidSet after(Map<String, Long> byDomain) {
        Map<String, Long> earlier = new HashMap<>();
        origins().keySet().forEach(origin -> earlier.put(origin, byDomain.getOrDefault(domainOf(origin), 0L)));
        return subtract(upTo(earlier));
    }

    /**
     * MariaDB's origins share the sequence numbers of their domain. Leaves each only those after the preceding origin,
     * and after {@code common}.
     */
    GtidSet inSequenceAfter(GtidSet common) {
        Map<String, Long> shared = common.lastByDomain();
        Map<String, Long> reached = new HashMap<>(shared);
        Map<String, List<long[]>> own = new HashMap<>();
        origins().entrySet().stream()
                .sorted(Comparator.comparingLong(each -> last(each.getValue())))
                .forEach(each -> {
                    long last = last(each.getValue());
                    String domain = domainOf(each.getKey());
                    long before = Objects.requireNonNullElse(reached.put(domain, last), 0L);
                    // the preceding origin can be older than the common ones, if a restored server does not list it
                    long lastShared = shared.getOrDefault(domain, 0L);
                    before = lastShared < last ? Math.max(before, lastShared) : before;
                    // without gtid_strict_mode, the numbers can be out of order
                    own.put(each.getKey(), before < last ? List.of(new long[] {before + 1, last}) : each.getValue());
                });
        return new GtidSet(own, null);
    }

    /** Whether this MariaDB position has, in each domain of the other one, at least its sequence number. */
    boolean hasReached(GtidSet other) {
        Map<String, Long> reached = lastByDomain();
        return other.lastByDomain().entrySet().stream()
                .allMatch(domain -> reached.getOrDefault(domain.getKey(), 0L) >= domain.getValue());
    }

    private Map<String, Long> lastByDomain() {
        Map<String, Long> domains = new HashMap<>();
        origins().forEach((origin, intervals) -> domains.merge(domainOf(origin), last(intervals), Math::max));
        return domains;
    }

    /** Includes the dash that follows the domain. */
    private static String domainOf(String origin) {
        return origin.substring(0, origin.indexOf('-') + 1);
    }

    private static long last(List<long[]> intervals) {
        return intervals.stream().mapToLong(interval -> interval[1]).max().orElse(0);
    }

    private Map<String, List<long[]>> origins() {
        Map<String, List<long[]>> known = origins;
        if (known == null) {
            known = read(Objects.requireNonNull(text));
            origins = known;
        }
        return known;
    }

    private static Map<String, List<long[]>> read(String text) {
        Map<String, List<long[]>> origins = new HashMap<>();
        try {
            for (String each : text.split(",")) {
                String[] parts = each.strip().split(":");
                String origin = parts[0];
                for (int i = 1; i < parts.length; i++) {
                    int dash = parts[i].indexOf('-');
                    if (!Character.isDigit(parts[i].charAt(0))) {
                        origin = parts[0] + ':' + parts[i]; // a tag of MySQL
                    } else {
                        origins.computeIfAbsent(origin, unused -> new ArrayList<>())
                                .add(interval(
                                        Long.parseLong(dash < 0 ? parts[i] : parts[i].substring(0, dash)),
                                        Long.parseLong(parts[i].substring(dash + 1))));
                    }
                }
            }
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            return Map.of();
        }
        origins.replaceAll((origin, intervals) -> sorted(intervals));
        return origins;
    }

    private static long[] interval(long first, long last) {
        if (last == Long.MAX_VALUE) {
            throw new NumberFormatException("sequence number out of range");
        }
        return new long[] {first, Math.max(last, first - 1)};
    }

    /** In ascending order, and without overlaps. */
    private static List<long[]> sorted(List<long[]> intervals) {
        if (intervals.size() == 1) {
            return intervals;
        }
        List<long[]> sorted = new ArrayList<>();
        intervals.sort(Comparator.comparingLong(interval -> interval[0]));
        for (long[] each : intervals) {
            long[] last = sorted.isEmpty() ? null : sorted.get(sorted.size() - 1);
            if (last != null && each[0] <= last[1]) {
                sorted.set(sorted.size() - 1, new long[] {last[0], Math.max(last[1], each[1])});
            } else {
                sorted.add(each);
            }
        }
        return sorted;
    }

    public boolean isEmpty() {
        return origins().isEmpty();
    }

    /** Whether the other set is a subset of this one, like MySQL's {@code GTID_SUBSET(other, this)}. */
    public boolean contains(GtidSet other) {
        return other.isEmpty() || other.subtract(this).isEmpty();
    }

    /** The transactions that are in this set but not in the other one, like MySQL's {@code GTID_SUBTRACT}. */
    public GtidSet subtract(GtidSet other) {
        if (isEmpty() || covers(other.all.origins(), origins())) {
            return NONE;
        }
        Map<String, List<long[]>> rest = new HashMap<>();
        Map<String, List<long[]>> theirs = other.all.origins();
        origins().forEach((origin, intervals) -> {
            List<long[]> cuts = theirs.getOrDefault(origin, List.of());
            if (covers(cuts, intervals)) {
                return;
            }
            List<long[]> left = new ArrayList<>();
            int next = 0;
            for (long[] each : intervals) {
                long first = each[0];
                while (next < cuts.size() && cuts.get(next)[1] < first) {
                    next++;
                }
                for (int i = next; i < cuts.size() && cuts.get(i)[0] <= each[1]; i++) {
                    if (first < cuts.get(i)[0]) {
                        left.add(new long[] {first, cuts.get(i)[0] - 1});
                    }
                    first = cuts.get(i)[1] + 1;
                }
                if (first <= each[1]) {
                    left.add(new long[] {first, each[1]});
                }
            }
            if (!left.isEmpty()) {
                rest.put(origin, left);
            }
        });
        return new GtidSet(rest, null);
    }

    /** In the format of MySQL. */
    @Override
    public String toString() {
        String known = text;
        if (known == null) {
            known = origins().entrySet().stream()
                    .map(each -> each.getKey()
                            + each.getValue().stream()
                                    .map(interval -> ":" + interval[0] + "-" + interval[1])
                                    .collect(Collectors.joining()))
                    .sorted()
                    .collect(Collectors.joining(","));
            text = known;
        }
        return known;
    }

    /** The {@link #size} for a message: {@code 1 transaction}, {@code 2 transactions}. */
    public String sizeText() {
        return size() + (size() == 1 ? " transaction" : " transactions");
    }

    /** The lowest sequence number of any origin; 0 for the empty set. */
    long lowestNumber() {
        return origins().values().stream()
                .flatMap(List::stream)
                .mapToLong(interval -> interval[0])
                .min()
                .orElse(0);
    }

    /** Number of transactions. */
    public long size() {
        return origins().values().stream()
                .flatMap(List::stream)
                .mapToLong(each -> each[1] - each[0] + 1)
                .sum();
    }

    /** Whether both sets are non-empty and share no origin, so that they come from different clusters. */
    public boolean isUnrelatedTo(GtidSet other) {
        return !all.isEmpty()
                && !other.all.isEmpty()
                && all.origins().keySet().stream().noneMatch(other.all.origins()::containsKey);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof GtidSet set && toString().equals(set.toString()));
    }

    @Override
    public int hashCode() {
        return toString().hashCode();
    }
}

package io.heliograph.it.traffic;

import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.Commands;
import java.net.URI;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Cuts the databases, or the Heliograph node and the Consul, of a data centre off from the others. */
final class Links {

    /** What a cut separates. */
    enum Part {
        DATABASES,
        NODES
    }

    private static final String RULES = """
            table ip traffic {
              set databases { type ipv4_addr . ipv4_addr; }
              set nodes { type ipv4_addr . ipv4_addr; }
              chain forward {
                type filter hook forward priority 0;
                ip saddr . ip daddr @databases tcp dport %1$d counter drop;
                ip saddr . ip daddr @databases tcp sport %1$d counter drop;
                ip saddr . ip daddr @nodes tcp dport { 3000, 10008, %2$s } counter drop;
                ip saddr . ip daddr @nodes tcp sport { 3000, 10008, %2$s } counter drop;
              }
            }
            """;

    private static final String IMPAIRMENT = """
            table ip partial {
              chain forward {
                type filter hook forward priority 0;
                %s;
              }
            }
            """;

    private final int size;
    private final Map<Part, Set<Integer>> cut = new EnumMap<>(Part.class);
    private Map<Part, Long> droppedBefore;

    Links(List<DataCentre> centres) {
        size = centres.size();
        for (Part part : Part.values()) {
            cut.put(part, new HashSet<>());
        }
        String consulPorts = centres.stream()
                .map(centre ->
                        Integer.toString(URI.create(centre.consul().url()).getPort()))
                .collect(Collectors.joining(", "));
        Commands.run(List.of("nft", RULES.formatted(DataCentre.DATABASE_PORT, consulPorts)));
        droppedBefore = dropped();
    }

    void cut(Part part, DataCentre centre) {
        cut.get(part).add(centre.number());
        apply();
    }

    /** Cuts all parts at the same moment. */
    void cutOff(DataCentre centre) {
        cut.values().forEach(numbers -> numbers.add(centre.number()));
        apply();
    }

    /** Lets the database of this data centre send only two more megabytes in large packets to the others. */
    void limit(DataCentre centre) {
        impair("ip saddr %s tcp sport %d meta length > 1000 quota over 2 mbytes counter drop"
                .formatted(DataCentre.host(centre.number()), DataCentre.DATABASE_PORT));
    }

    /** Applies rules of nftables to the packets between the data centres, until {@link #repair}. */
    void impair(String rules) {
        Commands.run(List.of("nft", IMPAIRMENT.formatted(rules)));
    }

    boolean hasReachedLimit() {
        return Pattern.compile("counter packets [1-9]")
                .matcher(Distribution.run(List.of("nft", "list", "table", "ip", "partial"), Map.of())
                        .stdout())
                .find();
    }

    void repair() {
        Commands.run(List.of("nft", "delete", "table", "ip", "partial"));
    }

    /** Ends all cuts. Fails if one of them separated nothing. */
    void heal() {
        Map<Part, Long> now = dropped();
        cut.forEach((part, numbers) -> {
            if (!numbers.isEmpty() && now.get(part).equals(droppedBefore.get(part))) {
                throw new IllegalStateException("the cut of " + part + " has dropped no packet");
            }
        });
        droppedBefore = now;
        cut.values().forEach(Set::clear);
        apply();
    }

    /** Number of packets that were dropped so far. */
    private static Map<Part, Long> dropped() {
        String rules = Distribution.run(List.of("nft", "list", "chain", "ip", "traffic", "forward"), Map.of())
                .stdout();
        Map<Part, Long> dropped = new EnumMap<>(Part.class);
        for (Part part : Part.values()) {
            Matcher packets =
                    Pattern.compile("@" + name(part) + " .* packets (\\d+)").matcher(rules);
            long sum = 0;
            while (packets.find()) {
                sum += Long.parseLong(packets.group(1));
            }
            dropped.put(part, sum);
        }
        return dropped;
    }

    private static String name(Part part) {
        return part.name().toLowerCase(Locale.ROOT);
    }

    private void apply() {
        StringBuilder script = new StringBuilder();
        cut.forEach((part, numbers) -> {
            String set = name(part);
            script.append("flush set ip traffic ").append(set).append("; ");
            List<String> pairs = new ArrayList<>();
            for (int a = 1; a <= size; a++) {
                for (int b = 1; b <= size; b++) {
                    if (a != b && (numbers.contains(a) || numbers.contains(b))) {
                        for (String from : DataCentre.hosts(a)) {
                            DataCentre.hosts(b).forEach(to -> pairs.add(from + " . " + to));
                        }
                    }
                }
            }
            if (!pairs.isEmpty()) {
                script.append("add element ip traffic %s { %s }; ".formatted(set, String.join(", ", pairs)));
            }
        });
        Commands.run(List.of("nft", script.toString()));
    }
}

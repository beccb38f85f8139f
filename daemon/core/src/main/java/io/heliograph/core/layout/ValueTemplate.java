package io.heliograph.core.layout;

import io.heliograph.command.Master;
import io.heliograph.kv.Limits;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Value with placeholders: {@code {alias}}, {@code {master}} ({@code host:port}, with brackets around a literal IPv6
 * address), {@code {host}}, {@code {port}}, {@code {ipv4}} and {@code {ipv6}}. Unresolved addresses are empty.
 */
record ValueTemplate(String text) {

    static final int MAX_LENGTH = 1_000;

    private static final List<String> NAMES = List.of("alias", "master", "host", "port", "ipv4", "ipv6");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([^{}]*)}");

    ValueTemplate {
        if (text.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    "a value has at most " + MAX_LENGTH + " characters, not " + text.length());
        }
        Matcher found = PLACEHOLDER.matcher(text);
        while (found.find()) {
            if (!Set.copyOf(NAMES).contains(found.group(1))) {
                throw new IllegalArgumentException(
                        "value '" + text + "': {" + found.group(1) + "} is not one of " + NAMES);
            }
        }
        Limits.checkValue("value", text);
    }

    String value(String alias, Master master) {
        return PLACEHOLDER
                .matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(valueOf(found.group(1), alias, master)));
    }

    /** The inverse of {@link #value}: the values by placeholder; none if the value does not match, or is ambiguous. */
    Map<String, String> parse(String value) {
        List<String> names =
                PLACEHOLDER.matcher(text).results().map(found -> found.group(1)).toList();
        Matcher parts = Pattern.compile(Stream.of(PLACEHOLDER.split(text, -1))
                        .map(Pattern::quote)
                        .collect(Collectors.joining("(.*)")))
                .matcher(value);
        Map<String, String> values = new HashMap<>();
        if (!text.contains("}{") && value.length() <= MAX_LENGTH && parts.matches()) {
            names.forEach(name -> values.put(name, parts.group(names.indexOf(name) + 1)));
        }
        return values;
    }

    static String valueOf(String name, String alias, Master master) {
        return switch (name) {
            case "alias" -> alias;
            case "master" -> master.address().toString();
            case "host" -> master.address().host();
            case "port" -> Integer.toString(master.address().port());
            case "ipv4" -> master.ipv4();
            default -> master.ipv6();
        };
    }
}

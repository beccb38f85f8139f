package io.heliograph.net;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the hosts in the URL of a store. {@link java.net.URI} accepts neither several hosts nor an underscore. */
public final class UrlHosts {

    private static final Pattern AUTHORITY = Pattern.compile("[^/?]*//(?:[^/?#@]*@)?([^/?#]*)");

    /** MariaDB's driver also accepts {@code address=(host=db1)(port=3306)}. */
    private static final Pattern HOST = Pattern.compile("(?i)(?:address=.*\\(\\s*host\\s*=\\s*)?(\\[[^]]+]|[^:)]+)");

    private UrlHosts() {}

    /** The hosts after the two slashes, without ports and brackets; none if the URL has no such part. */
    public static List<String> of(String url) {
        Matcher authority = AUTHORITY.matcher(url);
        if (!authority.lookingAt()) {
            return List.of();
        }
        return Stream.of(authority.group(1).split(","))
                .map(server -> HOST.matcher(server.strip()))
                .filter(Matcher::lookingAt)
                .map(host -> host.group(1).replaceAll("[\\[\\]\\s]", ""))
                .toList();
    }
}

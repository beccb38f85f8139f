package io.heliograph.daemon.cli.client;

import io.heliograph.daemon.cli.terminal.CliException;
import java.net.URI;
import java.util.regex.Pattern;
import okhttp3.HttpUrl;

/**
 * Address of a node's HTTP API.
 *
 * @param base URL without a trailing slash
 */
public record Endpoint(String base) {

    /** A segment that is "." or "..", also percent-encoded (RFC 3986, section 5.2.4). */
    private static final Pattern DOT_SEGMENT = Pattern.compile("[^?]*/(\\.|%2[eE]){1,2}([/?#]|$)");

    /**
     * @param text URL; a trailing {@code /api}, as in orchestrator-client's settings, is ignored
     * @throws CliException with exit code 2 when the text is not an endpoint
     */
    public static Endpoint parse(String text) {
        String base = text.strip();
        while (base.endsWith("/")) {
            base = base.substring(0, base.length() - 1);
        }
        if (base.endsWith("/api")) {
            base = base.substring(0, base.length() - "/api".length());
        }
        URI uri = uri(base, text);
        if (uri.getRawUserInfo() != null) {
            throw CliException.usage(
                    "user and password are not allowed in the URL of an endpoint, because other users could read them;"
                            + " use --token-file or HELIOGRAPH_TOKEN_FILE");
        }
        if (HttpUrl.parse(base) == null
                || uri.getHost() == null
                || uri.getRawQuery() != null
                || uri.getRawFragment() != null) {
            throw invalid(text);
        }
        return new Endpoint(base);
    }

    private static URI uri(String base, String text) {
        try {
            return URI.create(base);
        } catch (IllegalArgumentException e) {
            throw invalid(text);
        }
    }

    private static CliException invalid(String text) {
        return CliException.usage("'" + text + "' is not a URL like http://127.0.0.1:3000");
    }

    /**
     * URL of an API path on this node.
     *
     * @throws CliException with exit code 2 if the path is invalid, or has a segment that OkHttp would resolve
     */
    HttpUrl at(String path) {
        if (DOT_SEGMENT.matcher(path).lookingAt()) {
            throw CliException.usage("'.' and '..' are not valid names: " + path);
        }
        try {
            return HttpUrl.get(URI.create(base + path).toString());
        } catch (IllegalArgumentException e) {
            throw CliException.usage("'" + path + "' is not a valid URL path");
        }
    }

    @Override
    public String toString() {
        return base;
    }
}

package io.heliograph.core.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a store takes from the environment variables of Consul's own command line
 * (https://developer.hashicorp.com/consul/commands#environment-variables). Most are defaults of its keys; this record
 * has the others. The variables describe one agent: a store with another URL gets none of them, so that the token does
 * not reach another Consul.
 *
 * @param token the ACL token; null for none
 * @param basicAuth {@code user:password}; null for none
 * @param isVerified false to accept any certificate of the agent
 * @param note which variables are used and which are ignored, in one line without their values; empty if none is set
 */
public record ConsulEnvironment(
        @Nullable String token, @Nullable String basicAuth, boolean isVerified, String note) {

    /** No variable is set. */
    public static final ConsulEnvironment NONE = new ConsulEnvironment(null, null, true, "");

    private static final String ADDRESS = "CONSUL_HTTP_ADDR";
    private static final String SSL = "CONSUL_HTTP_SSL";
    private static final String VERIFY = "CONSUL_HTTP_SSL_VERIFY";
    private static final String TOKEN = "CONSUL_HTTP_TOKEN";
    private static final String TOKEN_FILE = "CONSUL_HTTP_TOKEN_FILE";
    private static final String AUTH = "CONSUL_HTTP_AUTH";
    private static final String CA_FILE = "CONSUL_CACERT";
    private static final String CA_DIRECTORY = "CONSUL_CAPATH";
    private static final String CERTIFICATE = "CONSUL_CLIENT_CERT";
    private static final String KEY = "CONSUL_CLIENT_KEY";
    private static final String SERVER_NAME = "CONSUL_TLS_SERVER_NAME";

    /** Never used, but named in the note. Following them would move the keys away from their readers. */
    private static final String NAMESPACE = "CONSUL_NAMESPACE";

    private static final String PARTITION = "CONSUL_PARTITION";

    private static final List<String> VARIABLES = List.of(
            ADDRESS,
            SSL,
            VERIFY,
            TOKEN,
            TOKEN_FILE,
            AUTH,
            CA_FILE,
            CA_DIRECTORY,
            CERTIFICATE,
            KEY,
            SERVER_NAME,
            NAMESPACE,
            PARTITION);

    /** Sets the defaults in the block of a store, before its keys are read. Records invalid values as problems. */
    static ConsulEnvironment apply(ConfigurationSource source, Section store) {
        List<String> set = VARIABLES.stream()
                .filter(name -> source.variable(name).isPresent())
                .toList();
        return set.isEmpty() ? NONE : new Reader(source, store, new ArrayList<>()).read(set);
    }

    /** Leaves out the secrets. */
    @Override
    public String toString() {
        return "ConsulEnvironment[" + note + "]";
    }

    /**
     * A URL in a form that can be compared.
     *
     * @param host 127.0.0.1 for every name of localhost
     * @param rest port and path
     */
    private record AgentUrl(boolean isHttps, String host, String rest) {

        /** Null unless the text is an HTTP or HTTPS URL. */
        static @Nullable AgentUrl parse(String text) {
            try {
                URI url = new URI(text);
                boolean isHttps = "https".equalsIgnoreCase(url.getScheme());
                if (url.getHost() == null || !(isHttps || "http".equalsIgnoreCase(url.getScheme()))) {
                    return null;
                }
                String host = url.getHost().toLowerCase(Locale.ROOT);
                int port = url.getPort() >= 0 ? url.getPort() : isHttps ? 443 : 80;
                return new AgentUrl(
                        isHttps,
                        host.equals("localhost") || host.equals("[::1]") ? "127.0.0.1" : host,
                        port + url.getRawPath().replaceAll("/+$", ""));
            } catch (URISyntaxException e) {
                return null;
            }
        }
    }

    private record Reader(ConfigurationSource source, Section store, List<String> used) {

        ConsulEnvironment read(List<String> set) {
            boolean isSsl = flag(SSL, false);
            if (!store.has("url")) {
                use(ADDRESS).ifPresent(address -> store.setDefault("url", ADDRESS, url(address, isSsl, false)));
                use(SSL);
            }
            AgentUrl url = AgentUrl.parse(store.text("url").orElse(""));
            if (url == null || !isSameAgent(url, isSsl)) {
                return new ConsulEnvironment(
                        null,
                        null,
                        true,
                        "ignores " + String.join(", ", set) + "; they apply only if its url is the agent in " + ADDRESS
                                + " or, without that variable, a loopback address");
            }
            inheritFile(store, "token-file", TOKEN_FILE);
            String token = store.has("token-file")
                    ? null
                    : use(TOKEN).map(String::strip).orElse(null);
            if (token != null && !token.matches("\\p{Graph}+")) {
                problem(TOKEN, "must be one word of printable ASCII characters");
            }
            String basicAuth = use(AUTH)
                    .map(login -> login.contains(":") ? login : login + ":")
                    .orElse(null);
            boolean isVerified = !url.isHttps() || store.isValue("tls") || inheritTls(store.section("tls"));
            List<String> ignored =
                    set.stream().filter(name -> !used.contains(name)).toList();
            String note = "uses " + (used.isEmpty() ? "nothing" : String.join(", ", used)) + " from the environment";
            return new ConsulEnvironment(
                    token,
                    basicAuth,
                    isVerified,
                    ignored.isEmpty() ? note : note + "; ignores " + String.join(", ", ignored));
        }

        /** Returns whether the agent's certificate is verified. A CA in the configuration is always used. */
        private boolean inheritTls(Section tls) {
            boolean isVerified = tls.has("ca") || use(VERIFY).isEmpty() || flag(VERIFY, true);
            if (isVerified) {
                inheritFile(tls, "ca", CA_FILE);
                inheritFile(tls, "ca", CA_DIRECTORY);
            }
            if (!tls.has("certificate") && !tls.has("key")) {
                inheritFile(tls, "certificate", CERTIFICATE);
                inheritFile(tls, "key", KEY);
            }
            if (!tls.has("server-name")) {
                use(SERVER_NAME).ifPresent(name -> tls.setDefault("server-name", SERVER_NAME, name));
            }
            return isVerified;
        }

        /** As in Consul, a path is relative to the working directory. */
        private void inheritFile(Section block, String key, String variable) {
            if (!block.has(key)) {
                use(variable)
                        .ifPresent(file -> block.setDefault(
                                key, variable, Path.of(file).toAbsolutePath().toString()));
            }
        }

        /** Also false if the variables require TLS and the URL has none. */
        private boolean isSameAgent(AgentUrl url, boolean isSsl) {
            Optional<String> address = source.variable(ADDRESS);
            if (address.isEmpty()) {
                return url.host().matches("127(\\.[0-9]+){3}") && (url.isHttps() || !isSsl);
            }
            AgentUrl agent = AgentUrl.parse(url(address.get(), isSsl, url.isHttps()));
            return agent != null
                    && (url.isHttps() || !agent.isHttps())
                    && agent.host().equals(url.host())
                    && agent.rest().equals(url.rest());
        }

        private static String url(String address, boolean isSsl, boolean isHttpsByDefault) {
            String url = address.contains("://") ? address : (isHttpsByDefault ? "https://" : "http://") + address;
            return isSsl ? url.replaceFirst("^http:", "https:") : url;
        }

        /** Accepts the words of Go's {@code strconv.ParseBool}. */
        private boolean flag(String variable, boolean fallback) {
            String text = source.variable(variable).orElse(Boolean.toString(fallback));
            if (!text.matches("(?i)1|t|true|0|f|false")) {
                problem(variable, "should be true or false");
                return fallback;
            }
            return text.matches("(?i)1|t|true");
        }

        private Optional<String> use(String variable) {
            Optional<String> value = source.variable(variable);
            value.ifPresent(unused -> used.add(variable));
            return value;
        }

        private void problem(String variable, String message) {
            source.add(new Problem("environment " + variable, "", message));
        }
    }
}

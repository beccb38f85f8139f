package io.heliograph.core.config;

import io.heliograph.core.config.Configuration.Store;
import io.heliograph.core.layout.KeyLayout;
import io.heliograph.core.text.Redactor;
import io.heliograph.kv.SecretFile;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Separates a configuration into what may be shared, and its secrets.
 *
 * <p>Threads: any.
 */
public final class ConfigurationSecrets {

    /** The keys whose text may be shared. The text of a new key is withheld until it is listed here. */
    private static final Set<String> PLAIN_KEYS = Set.of(
            "group",
            "id",
            "data-centre",
            "listen",
            "raft",
            "hosts",
            "master-prefix",
            "replica-prefix",
            "entry-prefixes",
            "name",
            "standby-for",
            "server-name",
            "datacenters",
            "service-name",
            "connect",
            "user",
            "table",
            "prefix",
            "namespace");

    private static final Set<String> URL_KEYS = Set.of("url", "http", "endpoints", "proxy");
    private static final Set<String> SECRET_FILE_KEYS =
            Set.of("password-file", "token-file", "auth-file", "secret-file");

    /** Scheme, hosts and ports. With an at sign anywhere, what looks like a host may be part of a login. */
    private static final Pattern ORIGIN = Pattern.compile("([a-z:]+://[\\w.:,\\[\\]-]+)([/?;][^@]*)?");

    private static final Pattern LOGIN_IN_URL = Pattern.compile("://([^/?]+)@");
    private static final Pattern SECRET_PARAMETER = Pattern.compile("(?i)(?:password|pwd|secret|token)\\w*=([^&;]+)");
    private static final Pattern PATH_AND_QUERY = Pattern.compile("://[^/?]+[/?](.{8,})");
    private static final Pattern SECRET_IN_KUBECONFIG =
            Pattern.compile("(?:token|password|secret|key-data)[\"']?:\\s*[\"']?([^\\s\"',}]+)");

    private ConfigurationSecrets() {}

    /**
     * Returns the keys that have a value, defaults included, as nested maps and lists. Files appear by name, and URLs
     * with at most their scheme, hosts and ports. Key layouts are withheld, because a template can hold a password.
     */
    public static Map<String, Object> shareable(Configuration configuration) {
        return block(configuration);
    }

    private static Map<String, Object> block(Record block) {
        Map<String, Object> keys = new LinkedHashMap<>();
        if (block instanceof Store store) {
            keys.put("type", store.type());
        }
        for (RecordComponent component : block.getClass().getRecordComponents()) {
            Key key = component.getAnnotation(Key.class);
            Object value = Binder.valueOf(component, block);
            if (key != null && key.inline()) {
                keys.putAll(block((Record) value));
            } else if (value != null) {
                keys.put(Binder.nameOf(component), shown(Binder.nameOf(component), value));
            }
        }
        return keys;
    }

    private static Object shown(String key, Object value) {
        if (value instanceof Record nested) {
            return block(nested);
        } else if (value instanceof Collection<?> items) {
            return items.stream().map(item -> shown(key, item)).toList();
        } else if (value instanceof Map<?, ?> map) {
            Map<Object, Object> entries = new LinkedHashMap<>();
            map.forEach((name, item) -> entries.put(name, shown(key, item)));
            return entries;
        } else if (value instanceof Boolean || value instanceof Integer) {
            return value;
        } else if (value instanceof Duration duration) {
            return Durations.text(duration);
        } else if (value instanceof Enum<?> choice) {
            return choice.name().toLowerCase(Locale.ROOT);
        } else if (value instanceof KeyLayout layout) {
            return layout.isClassic() ? "default" : Redactor.MARK;
        } else if (value instanceof Path || PLAIN_KEYS.contains(key)) {
            return value.toString();
        }
        Matcher url = ORIGIN.matcher(value.toString());
        return URL_KEYS.contains(key) && url.matches()
                ? url.group(1) + (url.group(2) == null ? "" : "/" + Redactor.MARK)
                : Redactor.MARK;
    }

    /** Returns the passwords and tokens of a node. Reads their files now, and skips a file that cannot be read. */
    public static List<String> of(Configuration configuration) {
        Configuration.Notifications notifications = configuration.notifications();
        List<String> secrets = new ArrayList<>();
        configuration.files(SECRET_FILE_KEYS::contains).forEach(file -> secrets.add(content(file)));
        configuration.stores().forEach(store -> secrets.addAll(of(store)));
        secrets.addAll(inUrl(notifications.url()));
        secrets.addAll(inUrl(notifications.proxy()));
        secrets.addAll(find(PATH_AND_QUERY, notifications.url()));
        return secrets;
    }

    /** As {@link #of(Configuration)}, for one store. */
    public static List<String> of(Store store) {
        List<String> secrets = new ArrayList<>();
        Binder.files("", store, SECRET_FILE_KEYS::contains)
                .forEach(file -> secrets.addAll(withPassword(content(file))));
        if (store instanceof Configuration.ConsulStore consul) {
            secrets.addAll(inUrl(consul.url()));
            secrets.addAll(withPassword(consul.environment().token()));
            secrets.addAll(withPassword(consul.environment().basicAuth()));
        } else if (store instanceof Configuration.JdbcStore jdbc) {
            secrets.addAll(inUrl(jdbc.url()));
        } else if (store instanceof Configuration.KubernetesStore kubernetes) {
            secrets.addAll(inUrl(kubernetes.url()));
            Path kubeconfig = kubernetes.kubeconfig();
            secrets.addAll(
                    kubeconfig == null
                            ? List.of(content(kubernetes.accountDirectory().resolve("token")))
                            : find(SECRET_IN_KUBECONFIG, content(kubeconfig)));
        }
        return secrets;
    }

    private static List<String> inUrl(@Nullable String url) {
        return Stream.concat(
                        find(LOGIN_IN_URL, url).stream().flatMap(login -> withPassword(login).stream()),
                        find(SECRET_PARAMETER, url).stream())
                .toList();
    }

    /** A secret and, if it has the form {@code user:password}, also the password alone. */
    private static List<String> withPassword(@Nullable String secret) {
        return secret == null ? List.of() : List.of(secret, secret.substring(secret.indexOf(':') + 1));
    }

    private static List<String> find(Pattern pattern, @Nullable String text) {
        return text == null
                ? List.of()
                : pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }

    private static String content(Path file) {
        try {
            return SecretFile.read(file);
        } catch (IOException unreadable) {
            return "";
        }
    }
}

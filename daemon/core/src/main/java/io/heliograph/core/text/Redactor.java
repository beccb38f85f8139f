package io.heliograph.core.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Removes secrets from text that others have written, such as the error of a store or the output of a hook.
 *
 * <p>Threads: any.
 */
public final class Redactor {

    /** Stands for a secret, or for a value that may contain one. */
    public static final String MARK = "[redacted]";

    /** A shorter secret is removed only as a whole word, because it can occur in other words by chance. */
    private static final int SHORT = 8;

    /** A longer secret is also recognized by its beginning, because a shortened message can end inside it. */
    private static final int LONG = 16;

    /** What may be secret although its value is unknown. The first group of each pattern is kept. */
    private static final List<Pattern> SUSPECT = Stream.of(
                    // what follows the reasons of ProgramRunner is the output of a program, which has secrets of its
                    // own
                    "(?s)((?:exit code \\d+|\\.timeout\\)|MiB of output|no longer waits for it): ).*",
                    // an operator's reason is free text, so nothing marks its end
                    "(?s)(with the reason |; reason: |\\breason=|/begin-downtime/).*",
                    // a notification in the log repeats the reason in several fields
                    "(?s)(A notification was [^{]*)\\{.*",
                    "(?s)()-----BEGIN .*",
                    // the login and the query of a URL
                    "(://)\\S*(?=@)",
                    "(://[^\\s?]*\\?)\\S+",
                    "(\\b(?:Bearer|Basic) )\\S+",
                    "(?i)((?:password|pwd|secret|token)=)\\S+",
                    // a JSON Web Token, a token of this API, and its hash
                    "()\\beyJ[\\w.-]{10,}",
                    "(\\w\\.)[\\w-]{43}(?![\\w-])",
                    "(sha256\\$)\\S+")
            .map(Pattern::compile)
            .toList();

    private final Pattern known;

    /**
     * @param secrets each is also recognized in Base64 and in percent-encoding; blank ones are ignored
     */
    public Redactor(Collection<String> secrets) {
        String alternatives = secrets.stream()
                .filter(secret -> !secret.isBlank())
                .flatMap(secret -> Stream.of(
                        secret,
                        URLEncoder.encode(secret, StandardCharsets.UTF_8),
                        Base64.getEncoder().encodeToString(secret.getBytes(StandardCharsets.UTF_8))))
                .distinct()
                .sorted(Comparator.comparingInt(String::length).reversed())
                .map(Redactor::pattern)
                .collect(Collectors.joining("|"));
        known = Pattern.compile(alternatives.isEmpty() ? "(?!)" : alternatives);
    }

    private static String pattern(String secret) {
        String whole = Pattern.quote(secret);
        if (secret.length() < SHORT) {
            return "(?<!\\w)" + whole + "(?!\\w)";
        }
        return secret.length() > LONG ? whole + "|" + Pattern.quote(secret.substring(0, LONG)) + "\\S*" : whole;
    }

    /** Removes the secrets that this object knows, and keeps the rest for the operator to read. */
    public String withoutKnown(String text) {
        return known.matcher(text).replaceAll(MARK);
    }

    /** Returns a copy for strangers: its strings lack the known secrets, and everything else that may be one. */
    public JsonNode forSharing(JsonNode json) {
        if (json.isTextual()) {
            String text = json.textValue();
            for (Pattern pattern : SUSPECT) {
                text = pattern.matcher(text).replaceAll("$1" + MARK);
            }
            return TextNode.valueOf(withoutKnown(text));
        } else if (json.isArray()) {
            return JsonNodeFactory.instance
                    .arrayNode()
                    .addAll(json.valueStream().map(this::forSharing).toList());
        } else if (json.isObject()) {
            ObjectNode copy = JsonNodeFactory.instance.objectNode();
            json.forEachEntry((name, value) -> copy.set(name, forSharing(value)));
            return copy;
        }
        return json;
    }
}

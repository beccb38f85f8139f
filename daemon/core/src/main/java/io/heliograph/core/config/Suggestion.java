package io.heliograph.core.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/** Suggests the correct spelling of a mistyped key, command or option. */
public final class Suggestion {

    /** Keys to suggest where spelling does not help, by a pattern for the path of the unknown key. */
    private static final Map<String, String> SYNONYMS = Map.of(
            "cluster", "group",
            "topology\\..*(program|hook).*", "hooks.pre-failover",
            "topology(\\.clusters\\..+)?\\.moves", "admin");

    private Suggestion() {}

    /** Like {@link #among}, but also knows other names for a key, including the retired ones. */
    static String forKey(String path, Collection<String> candidates, String typed) {
        return SYNONYMS.entrySet().stream()
                .filter(synonym -> path.matches(synonym.getKey()) && !candidates.contains(typed + "s"))
                .map(synonym -> "; did you mean '" + synonym.getValue() + "'?")
                .findFirst()
                .orElseGet(() -> among(candidates, typed));
    }

    /** {@code ; did you mean 'x'?} for a similar candidate, otherwise the list of candidates, if there are any. */
    public static String among(Collection<String> candidates, String typed) {
        return nearest(candidates, typed)
                .map(nearest -> "; did you mean '" + nearest + "'?")
                .orElse(candidates.isEmpty() ? "" : "; known here: " + String.join(", ", candidates));
    }

    /**
     * The candidate with the smallest edit distance; empty if none is similar. Two swapped letters count as two edits.
     */
    public static Optional<String> nearest(Collection<String> candidates, String typed) {
        int maxDistance = typed.length() < 4 ? 1 : Math.max(2, typed.length() / 3);
        return candidates.stream()
                .min(Comparator.comparingInt(candidate -> distance(candidate, typed)))
                .filter(candidate -> distance(candidate, typed) <= maxDistance);
    }

    /** Levenshtein distance. */
    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int substitution = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(substitution, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[b.length()];
    }
}

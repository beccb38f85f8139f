package io.heliograph.it.faults;

/** A failed check. */
record Violation(Category category, String text) {

    enum Category {
        /** An acknowledged write is missing. */
        LOST,
        /** Two nodes, or two responses, contradict each other about the same log index. */
        DIVERGENT,
        /** Any other violation: a duplicate write, a wrong order, a missing response, an unexpected exit. */
        OTHER
    }

    static Violation lost(String text) {
        return new Violation(Category.LOST, text);
    }

    static Violation divergent(String text) {
        return new Violation(Category.DIVERGENT, text);
    }

    static Violation other(String text) {
        return new Violation(Category.OTHER, text);
    }

    @Override
    public String toString() {
        return category.name().toLowerCase(java.util.Locale.ROOT) + ": " + text;
    }
}

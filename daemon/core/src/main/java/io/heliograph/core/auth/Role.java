package io.heliograph.core.auth;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** The privileges of a caller. */
public enum Role {
    /** Read everything except secrets. */
    READ,
    /** Also write masters and plain entries, transfer leadership and take snapshots. */
    WRITE,
    /** Also change members and the epoch, adopt stores, and reload the configuration. */
    ADMIN;

    /** Whether this role has all privileges of {@code needed}. */
    public boolean includes(Role needed) {
        return compareTo(needed) >= 0;
    }

    /** The role as written in files and messages. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The role with this name; empty when there is none. */
    public static Optional<Role> of(String word) {
        return Arrays.stream(values()).filter(role -> role.word().equals(word)).findFirst();
    }
}

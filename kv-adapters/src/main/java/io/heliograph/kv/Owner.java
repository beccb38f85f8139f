package io.heliograph.kv;

import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Raft group that writes to a store.
 *
 * <p>Each store keeps its owner: the group's name, its epoch, and its number. The number distinguishes a rebuilt group
 * from its predecessor of the same name, whose log assigned the same indexes to other writes. Of two such groups, the
 * one with the higher epoch takes ownership of the store, and the other one is fenced.
 *
 * @param name name of the group, {@code group} in the configuration
 * @param epoch epoch of the newest revision that the group writes, 0 while unknown
 * @param group number that no other group of this name has, 0 while unknown; 0 matches every group of this name
 */
public record Owner(String name, long epoch, long group) {

    /** Key of the owner in every store. */
    public static final String KEY = Limits.RESERVED + "/owner";

    private static final Pattern WITH_GROUP = Pattern.compile("(.+) ([0-9]{1,4}) ([0-9a-f]{16})");
    private static final long LAST_INDEX = (1L << 40) - 1;

    public Owner {
        Limits.checkName("cluster", name);
        Revision.of(epoch, 0);
    }

    /** Creates an owner that matches any group of this name. */
    public Owner(String name) {
        this(name, 0, 0);
    }

    /**
     * Parses the owner that a store contains.
     *
     * @return empty when {@code text} is blank or malformed
     */
    public static Optional<Owner> parse(String text) {
        Matcher parts = WITH_GROUP.matcher(text.strip());
        try {
            return parts.matches()
                    ? Optional.of(new Owner(
                            parts.group(1), Long.parseLong(parts.group(2)), Long.parseUnsignedLong(parts.group(3), 16)))
                    : Optional.of(new Owner(text.strip()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Value of {@link #KEY}: the name and, if the group is known, its epoch and its number in hexadecimal. */
    public String text() {
        return group == 0 ? name : name + " " + epoch + " " + HexFormat.of().toHexDigits(group);
    }

    /**
     * Checks whether this group may write to a store.
     *
     * @param found the store's {@link #KEY}, empty when the store has no owner
     * @return {@code Rejected} when the owner has another name, {@code Fenced} when it is another group of this name
     *     with the same or a higher epoch; empty when this group may write
     */
    public Optional<StoreResult> rejection(String found) {
        if (found.isBlank()) {
            return Optional.empty();
        }
        Optional<Owner> other = parse(found);
        if (other.isEmpty() || !other.get().name.equals(name)) {
            return Optional.of(new StoreResult.Rejected("the store belongs to '"
                    + ErrorMessages.oneLine(other.map(Owner::name).orElse(found)) + "', not to '" + name
                    + "'; to take ownership, run heliograph adopt"));
        }
        return isOtherGroup(other.get()) && other.get().epoch >= epoch
                ? Optional.of(new StoreResult.Fenced(Revision.of(other.get().epoch, LAST_INDEX)))
                : Optional.empty();
    }

    /**
     * Whether the next write must also update the store's {@link #KEY}. Only valid when {@link #rejection} is empty.
     */
    public boolean mustUpdate(String found) {
        return parse(found)
                .map(other -> group != 0 && (isOtherGroup(other) || other.group == 0 || other.epoch < epoch))
                .orElse(true);
    }

    /** Whether {@code other}, which has the same name, is another group. False while one of the numbers is unknown. */
    public boolean isOtherGroup(Owner other) {
        return group != 0 && other.group != 0 && group != other.group;
    }
}

package io.heliograph.kv;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Where a store keeps the <em>fence</em> of a write set: the revision that a later write must exceed. It outlasts a
 * deletion in one of three ways.
 *
 * <ul>
 *   <li>If keys have room for a revision (Consul, SQL), the head key is the fence, and a deletion leaves a
 *       {@link #tombstoneKey}.
 *   <li>If they have none (ZooKeeper, etcd), the fence is a {@link #fenceKey}, which a deletion leaves in place.
 *   <li>If a write set is one object (Kubernetes), a deletion empties that object.
 * </ul>
 *
 * {@link WriteCondition#refusal} compares a write set with its fence, and {@link Owner#rejection} a group with the
 * store's owner.
 */
public final class Fences {

    /** Parent of every {@link #fenceKey}; without a trailing slash. */
    public static final String FENCES = Limits.RESERVED + "/fence";

    /** Prefix of every {@link #tombstoneKey}; with a trailing slash. */
    public static final String TOMBSTONES = Limits.RESERVED + "/tombstone/";

    private Fences() {}

    /** The key whose value is the fence of this head, as a decimal number. */
    public static String fenceKey(String head) {
        return FENCES + "/" + head;
    }

    /** The empty key whose revision is the fence while this head is deleted. */
    public static String tombstoneKey(String head) {
        return TOMBSTONES + head;
    }

    /**
     * The fence in a store with tombstones. A head that was created manually after a deletion has no revision, so its
     * tombstone still counts.
     *
     * @param head {@link Revision#NONE} if the key is missing, or has no revision; the same for {@code tombstone}
     */
    public static Revision of(Revision head, Revision tombstone) {
        return head.equals(Revision.NONE) ? tombstone : head;
    }

    /**
     * The heads whose fence can give a key its revision: the key itself, then the paths above it, the closest first.
     * A path that is longer than {@link Limits#MAX_KEY_BYTES} is never a head.
     */
    public static List<String> possibleHeads(String key) {
        List<String> heads = new ArrayList<>();
        for (int end = key.length(); end > 0; end = key.lastIndexOf('/', end - 1)) {
            if (end <= Limits.MAX_KEY_BYTES) {
                heads.add(key.substring(0, end));
            }
        }
        return heads;
    }

    /**
     * The revision of a key in a store with {@link #fenceKey}s: that of the first of its {@link #possibleHeads} that
     * has one.
     *
     * @param fenceOfHead returns {@link Revision#NONE} for a head without a fence
     */
    public static Revision revisionOf(String key, Function<String, Revision> fenceOfHead) {
        return possibleHeads(key).stream()
                .map(fenceOfHead)
                .filter(revision -> !revision.equals(Revision.NONE))
                .findFirst()
                .orElse(Revision.NONE);
    }
}

package io.heliograph.core.layout;

import io.heliograph.command.Master;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Cluster and master, parsed from a write set of the desired state that publishes or deletes a master.
 *
 * @param prefix key prefix of the write set
 * @param alias alias of the cluster
 * @param masterOrNull the master; null if the write set deletes or empties its keys
 */
record PublishedMaster(
        String prefix, String alias, @Nullable Master masterOrNull) {

    /** Suffixes of a master's keys, after the head. */
    static final List<String> SUFFIXES = new Master(new HostPort("none", 1), "", "")
            .entries("a", "b").stream()
                    .map(entry -> entry.key().substring("a/b".length()))
                    .toList();

    /** Empty for plain entries, and for a deletion of only some of a cluster's keys. */
    static Optional<PublishedMaster> of(WriteSet set) {
        int slash = set.head().lastIndexOf('/');
        if (slash < 0 || !hasKeysOfMaster(set)) {
            return Optional.empty();
        }
        String prefix = set.head().substring(0, slash);
        String alias = set.head().substring(slash + 1);
        if (set.isDeletion() || set.isBlank()) {
            return Optional.of(new PublishedMaster(prefix, alias, null));
        }
        HostPort address = new HostPort(value(set, 1), Integer.parseInt(value(set, 2)));
        return Optional.of(new PublishedMaster(prefix, alias, new Master(address, value(set, 3), value(set, 4))));
    }

    private static boolean hasKeysOfMaster(WriteSet set) {
        boolean isSame = set.entries().size() == SUFFIXES.size();
        for (int i = 0; isSame && i < SUFFIXES.size(); i++) {
            isSame = set.entries().get(i).key().equals(set.head() + SUFFIXES.get(i));
        }
        return isSame;
    }

    private static String value(WriteSet set, int index) {
        return set.entries().get(index).value();
    }
}

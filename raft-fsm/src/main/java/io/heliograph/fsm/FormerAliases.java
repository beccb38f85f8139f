package io.heliograph.fsm;

import com.google.common.collect.Multimap;
import com.google.common.collect.Multimaps;
import com.google.common.collect.TreeMultimap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The earlier aliases of renamed clusters. Their keys follow the master until the operator deletes them, and no other
 * cluster can have them meanwhile.
 *
 * <p>Threads: written by the state machine's thread only, read by any.
 */
public final class FormerAliases {

    /** @param alias of the cluster now */
    private record Keys(String head, String alias) {}

    private final Map<String, Keys> byFormerAlias = new ConcurrentHashMap<>();
    private final Multimap<String, String> heads = Multimaps.synchronizedMultimap(TreeMultimap.create());

    /** Returns the present alias of the cluster that had this one. */
    public Optional<String> current(String former) {
        return Optional.ofNullable(byFormerAlias.get(former)).map(Keys::alias);
    }

    /** Returns the head key of a former alias. */
    public Optional<String> headOf(String former) {
        return Optional.ofNullable(byFormerAlias.get(former)).map(Keys::head);
    }

    /** Returns the alias of the cluster whose master the keys with this head follow. */
    Optional<String> followedBy(String head) {
        return Optional.ofNullable(byFormerAlias.get(DesiredState.aliasIn(head)))
                .filter(keys -> keys.head.equals(head))
                .map(Keys::alias);
    }

    /** Returns the head keys of a cluster's former aliases, sorted. */
    public List<String> headsOf(String alias) {
        return List.copyOf(heads.get(alias));
    }

    Map<String, String> byHead() {
        return byFormerAlias.values().stream().collect(Collectors.toMap(Keys::head, Keys::alias));
    }

    void add(String head, String alias) {
        Keys before = byFormerAlias.put(DesiredState.aliasIn(head), new Keys(head, alias));
        if (before != null) {
            heads.remove(before.alias, before.head);
        }
        heads.put(alias, head);
    }

    void remove(String head) {
        followedBy(head).ifPresent(alias -> {
            byFormerAlias.remove(DesiredState.aliasIn(head));
            heads.remove(alias, head);
        });
    }
}

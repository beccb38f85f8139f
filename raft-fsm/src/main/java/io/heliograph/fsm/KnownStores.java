package io.heliograph.fsm;

import io.heliograph.command.Command;
import io.heliograph.command.KnownStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The external stores that the group remembers. Immutable.
 *
 * @param all sorted by node, name and type
 */
public record KnownStores(List<KnownStore> all) {

    static final KnownStores NONE = new KnownStores(List.of());

    public KnownStores {
        all = all.stream()
                .sorted(Comparator.comparing(KnownStore::node)
                        .thenComparing(KnownStore::name)
                        .thenComparing(KnownStore::type))
                .toList();
    }

    /** Empty for an unknown node, and for a node that has only its internal store. */
    public List<KnownStore> of(String node) {
        return all.stream().filter(store -> store.node().equals(node)).toList();
    }

    /** Returns the stores as they are after the command. */
    public KnownStores after(Command.RecordStores command) {
        List<KnownStore> next = new ArrayList<>(command.stores());
        for (KnownStore known : all) {
            if (next.stream().noneMatch(known::isSameAs)) {
                next.add(known.node().equals(command.node()) ? known.asMissing() : known);
            }
        }
        return new KnownStores(next);
    }

    KnownStores after(Command.ForgetStores command) {
        List<KnownStore> next = new ArrayList<>(all);
        next.removeIf(store -> store.node().equals(command.node())
                && (command.name() == null || (store.isMissing() && store.name().equals(command.name()))));
        return new KnownStores(next);
    }
}

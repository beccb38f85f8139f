package io.heliograph.fsm;

import io.heliograph.command.Command.DeleteEntry;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import java.util.List;
import java.util.Optional;

/** Applies the commands for keys that belong to no cluster. */
final class KeyCommands {

    private final Publisher publisher;

    KeyCommands(Publisher publisher) {
        this.publisher = publisher;
    }

    CommandResult putEntry(ReplicatedState now, long index, PutEntry command) {
        Entry entry = command.entry();
        Optional<WriteSet> owner = now.desired().owning(entry.key());
        if (owner.isPresent() && now.desired().isReplicaList(entry.key())) {
            return new Refused.KeyOfReplicaList(entry.key());
        }
        if (owner.isPresent() && owner.get().entries().size() > 1) {
            return new Refused.PartialWrite(entry.key(), owner.get().head());
        }
        if (owner.isPresent() && owner.get().entries().get(0).equals(entry)) {
            return new Done(owner.get().revision(), false, List.of(entry));
        }
        Revision revision = Revision.of(now.epoch(), index);
        now.desired().unmarkReplicaList(entry.key());
        publisher.announce(now.desired().put(new WriteSet(revision, List.of(entry))));
        return new Done(revision, true, List.of(entry));
    }

    CommandResult deleteEntry(ReplicatedState now, long index, DeleteEntry command) {
        String key = command.key();
        Optional<WriteSet> deleted = now.desired().deletionOf(key);
        if (deleted.isPresent()) {
            return new Done(
                    deleted.get().revision(), false, List.of(), deleted.get().keys());
        }
        Optional<WriteSet> owner = now.desired().owning(key);
        if (owner.isEmpty()) {
            return new Refused.UnknownKey(key);
        }
        if (now.desired().isReplicaList(key)) {
            return new Refused.KeyOfReplicaList(key);
        }
        String head = owner.get().head();
        Optional<RegisteredCluster> cluster = now.clusters().ofHead(head);
        if (cluster.isPresent()) {
            return new Refused.KeyOfCluster(key, cluster.get().alias());
        }
        return key.equals(head) ? publisher.delete(now, index, owner.get()) : new Refused.PartialDeletion(key, head);
    }
}

package io.heliograph.fsm;

import io.heliograph.command.Command;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.util.List;

/** Keeps the {@link ReplicaList} of each cluster. No result names a list's key, so that no caller waits for it. */
final class ReplicaCommands {

    private final Publisher publisher;

    ReplicaCommands(Publisher publisher) {
        this.publisher = publisher;
    }

    CommandResult setReplicas(ReplicatedState now, long index, Command.SetReplicas command) {
        RegisteredCluster cluster = now.clusters().get(command.alias()).orElse(null);
        String key = command.prefix() + "/" + command.alias();
        // nodes with different prefixes could otherwise overwrite a master
        boolean isKeyOfMaster = now.desired()
                .owning(key)
                .filter(set -> set.entries().size() > 1)
                .isPresent();
        if (cluster == null
                || !cluster.publishesReplicas()
                || cluster.revision().value() != command.revision()
                || isKeyOfMaster) {
            return Results.withoutKeys(false);
        }
        List<HostPort> replicas = replicasAmong(command.replicas(), cluster);
        ReplicaList before = now.desired().replicaList(command.alias()).orElse(null);
        if (before != null && before.isSameAs(key, replicas, now.epoch())) {
            return Results.withoutKeys(false);
        }
        Revision revision = Revision.of(now.epoch(), index);
        if (before != null && !before.key().equals(key)) {
            publisher.delete(now, index, before.toWriteSet());
        }
        now.desired().replicaLists.add(key);
        publisher.announce(now.desired().put(new ReplicaList(key, revision, replicas).toWriteSet()));
        return Results.withoutKeys(true);
    }

    /**
     * Takes the master and the removed servers off a cluster's list. Deletes the list if the cluster is gone, or no
     * longer publishes it.
     *
     * @return the heads that have changed
     */
    static List<String> prune(ReplicatedState now, Revision revision, String alias) {
        ReplicaList list = now.desired().replicaList(alias).orElse(null);
        if (list == null) {
            return List.of();
        }
        RegisteredCluster cluster = now.clusters().get(alias).orElse(null);
        if (cluster == null || !cluster.publishesReplicas()) {
            return now.desired().put(WriteSet.deletion(revision, List.of(list.key())));
        }
        List<HostPort> kept = replicasAmong(list.replicas(), cluster);
        return kept.equals(list.replicas())
                ? List.of()
                : now.desired().put(new ReplicaList(list.key(), revision, kept).toWriteSet());
    }

    private static List<HostPort> replicasAmong(List<HostPort> servers, RegisteredCluster cluster) {
        return servers.stream()
                .filter(server -> cluster.servers().contains(server)
                        && !server.equals(cluster.master().address()))
                .toList();
    }
}

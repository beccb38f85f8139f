package io.heliograph.daemon.node;

import io.heliograph.core.config.Configuration;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.RaftSettings;
import io.heliograph.raft.atomix.OfflineRaftDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** Creates a new group ({@code heliograph bootstrap}). The server never does that by itself. */
public final class Bootstrap {

    private Bootstrap() {}

    /** Returns the Raft settings of a node. */
    public static RaftSettings settings(Configuration configuration, DataDirectory directory) {
        TreeMap<String, GroupMember> members = new TreeMap<>();
        configuration
                .raft()
                .members()
                .forEach((id, member) -> members.put(id, new GroupMember(id, member.raft(), member.http(), true)));
        return new RaftSettings(
                configuration.group(),
                configuration.node().id(),
                members,
                configuration.raft().listen(),
                directory.raft(),
                configuration.raft().electionTimeout(),
                configuration.raft().tls());
    }

    /**
     * Creates a group with the configured node as its first member. The server must be stopped.
     *
     * @return ids of the members that did not respond, and may belong to a group already
     * @throws StartupException if the node or another member belongs to a group already, or the data directory cannot
     *     be used
     */
    public static List<String> run(Configuration configuration) throws StartupException {
        try (DataDirectory directory = DataDirectory.open(
                configuration.node().dataDir(),
                configuration.group(),
                configuration.node().id())) {
            return OfflineRaftDirectory.bootstrap(settings(configuration, directory));
        } catch (StartupException | IOException | CorruptLogException e) {
            throw StartupException.of(e, configuration.node().dataDir(), "cannot create a group: ");
        }
    }

    /**
     * Whether the configured node is a member of the configured group already. The server may be running.
     *
     * @throws StartupException if the data directory is damaged, or belongs to another node, group or version
     */
    public static boolean isDone(Configuration configuration) throws StartupException {
        Path dataDir = configuration.node().dataDir();
        Optional<Path> raft = DataDirectory.findRaft(
                dataDir, configuration.group(), configuration.node().id());
        try {
            return raft.isPresent() && OfflineRaftDirectory.isMember(raft.get());
        } catch (IOException | CorruptLogException e) {
            throw StartupException.of(e, dataDir, "cannot read the data directory: ");
        }
    }
}

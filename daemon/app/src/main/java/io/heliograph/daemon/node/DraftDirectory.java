package io.heliograph.daemon.node;

import io.heliograph.fsm.DraftMigration;
import io.heliograph.fsm.SnapshotException;
import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.atomix.StoredLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link DraftMigration} on a locked data directory. The converted files are written and fsynced as
 * {@code raft.migrated}. Then {@code raft} is renamed to {@code raft.before-N}, and the new directory takes its place.
 * After a crash, the next start begins again, or does the second rename.
 */
public final class DraftDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(DraftDirectory.class);

    private DraftDirectory() {}

    /**
     * Replaces the Raft directory if it has the draft format.
     *
     * @throws CorruptLogException if a file is damaged
     */
    public static void migrate(DataDirectory directory, String groupName) throws IOException, CorruptLogException {
        Path raft = directory.raft();
        Optional<StoredLog> draft = draftIn(raft);
        if (draft.isPresent()) {
            convert(draft.get(), migrated(raft), groupName);
            LOG.info("Migrated {} from the draft format; the old files are in {}", raft, install(raft));
        }
    }

    /** Completes a migration that has stopped between its two renames, where the node would look empty. */
    static void resume(Path raft) throws IOException {
        if (!Files.exists(raft) && Files.exists(migrated(raft))) {
            install(raft);
        }
    }

    /** Returns the Raft directory, or a converted copy among the temporary files if it has the draft format. */
    static Path readable(DataDirectory directory, String groupName)
            throws IOException, CorruptLogException, StartupException {
        Optional<StoredLog> draft = draftIn(directory.raft());
        if (draft.isEmpty()) {
            return directory.raft();
        }
        Path copy = directory.temporary();
        convert(draft.get(), copy, groupName);
        return copy;
    }

    private static Optional<StoredLog> draftIn(Path raft) throws IOException, CorruptLogException {
        return StoredLog.read(raft).filter(log -> DraftMigration.isNeeded(log.state(), log.commands()));
    }

    private static void convert(StoredLog draft, Path target, String groupName)
            throws IOException, CorruptLogException {
        DraftMigration migration = new DraftMigration(groupName);
        try {
            draft.copyTo(target, migration::convertSnapshot, migration::convertCommand);
        } catch (SnapshotException e) {
            throw new CorruptLogException("cannot migrate from the draft format: " + e.getMessage(), e);
        }
    }

    private static String install(Path raft) throws IOException {
        return Recovery.replace(raft.resolveSibling(""), raft, migrated(raft));
    }

    private static Path migrated(Path raft) {
        return raft.resolveSibling("raft.migrated");
    }
}

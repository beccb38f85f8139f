package io.heliograph.raft.atomix.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The files of a node's Raft directory. Methods that change a file name or replace a file are durable on return. */
public interface DurableFiles {

    /** Recovery advice that ends the error message about a damaged file. */
    String REJOIN =
            "; if a majority of the other members is left, move the data directory away and start this node again,"
                    + " and the group sends all data; otherwise see docs/how-to/members.md";

    /** Returns the content of a file, null if it does not exist. */
    byte @Nullable [] read(String name) throws IOException;

    /** Replaces a file. After a crash, it has either the old or the new content. */
    void replace(String name, byte[] content) throws IOException;

    /** Opens an existing file. */
    OpenFile open(String name) throws IOException;

    /** Returns the path of a file, for messages. */
    Path path(String name);

    /** How long the oldest unfinished write or fsync has taken; zero if there is none. Any thread may call it. */
    default Duration longestWait() {
        return Duration.ZERO;
    }

    /** A file that is written in place. A write is durable only after {@link #force}. */
    interface OpenFile extends Closeable {

        /** Writes all bytes. */
        void write(long position, byte[] bytes) throws IOException;

        void force() throws IOException;
    }
}

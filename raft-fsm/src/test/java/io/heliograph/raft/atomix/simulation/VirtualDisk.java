package io.heliograph.raft.atomix.simulation;

import io.heliograph.raft.CorruptLogException;
import io.heliograph.raft.atomix.log.DurableFiles;
import io.heliograph.raft.atomix.log.DurableLog;
import io.heliograph.raft.atomix.log.LogEntry;
import io.heliograph.raft.atomix.log.LogPosition;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The disk of one node. A process sees the page cache; a power loss leaves what was fsynced, and any part of what was
 * not. After a failed fsync, the page cache keeps data that the disk never gets, as on Linux.
 */
public final class VirtualDisk implements DurableFiles {

    /** A disk writes a sector completely or not at all. Real ones are larger, and so are real log entries. */
    private static final int SECTOR_BYTES = 64;

    private static final class File {
        byte[] cache;
        byte[] disk;
        final List<Write> dirty = new ArrayList<>();

        File(byte[] content) {
            cache = content;
            disk = content;
        }
    }

    private record Write(int position, byte[] bytes) {}

    private final SplittableRandom random;
    private final TreeMap<String, File> files = new TreeMap<>();
    private final Map<Long, String> votes = new HashMap<>();
    private int killAfter = -1;
    private boolean failsNextForce;
    private long lastIndex;
    private int truncations;

    public VirtualDisk(SplittableRandom random) {
        this.random = random;
    }

    /** Ends the process at one of its next operations on this disk. */
    public void killAfter(int operations) {
        killAfter = operations;
    }

    /** The next fsync fails. */
    public void failNextForce() {
        failsNextForce = true;
    }

    /** Nothing fails from now on. */
    public void repair() {
        killAfter = -1;
        failsNextForce = false;
    }

    /** Loses everything. */
    public void wipe() {
        files.clear();
        votes.clear();
        lastIndex = 0;
    }

    /** Keeps what was fsynced, and random parts of the rest. Returns whether there was any. */
    public boolean losePower() {
        boolean isTorn = files.values().stream().anyMatch(file -> !file.dirty.isEmpty());
        for (File file : files.values()) {
            for (Write write : file.dirty) {
                for (int from = 0; from < write.bytes.length; ) {
                    int sectorEnd = (write.position + from) / SECTOR_BYTES * SECTOR_BYTES + SECTOR_BYTES;
                    int to = Math.min(write.bytes.length, sectorEnd - write.position);
                    if (random.nextBoolean()) {
                        file.disk =
                                written(file.disk, write.position + from, Arrays.copyOfRange(write.bytes, from, to));
                    }
                    from = to;
                }
            }
            file.dirty.clear();
            file.cache = file.disk;
        }
        return isTorn;
    }

    /** How often log entries were replaced by others. */
    public int truncations() {
        return truncations;
    }

    /** Whether the disk, not the page cache, has an entry, or a snapshot that contains it. */
    public boolean has(LogPosition entry) {
        VirtualDisk durable = new VirtualDisk(random);
        files.forEach((name, file) -> durable.files.put(name, new File(file.disk)));
        try {
            SnapshotEnvelope snapshot = SnapshotEnvelope.read(durable);
            LogPosition start = snapshot == null ? LogPosition.START : snapshot.position();
            List<LogEntry> entries = DurableLog.entriesAfter(durable, start);
            int place = (int) (entry.index() - start.index()) - 1;
            return place < 0 || (place < entries.size() && entries.get(place).term() == entry.term());
        } catch (IOException | CorruptLogException e) {
            return false;
        }
    }

    /** A node never votes for two candidates in a term. */
    private void checkVote(byte[] record) {
        ByteBuffer bytes = ByteBuffer.wrap(record, 2 * Integer.BYTES, record.length - 2 * Integer.BYTES);
        long term = bytes.getLong();
        String candidate = new String(record, bytes.position(), bytes.remaining(), StandardCharsets.UTF_8);
        String before = candidate.isEmpty() ? null : votes.putIfAbsent(term, candidate);
        if (before != null && !before.equals(candidate)) {
            throw new IllegalStateException("votes for " + before + " and " + candidate + " in term " + term);
        }
    }

    /** Every operation is a point at which the process can end, before or after it. */
    private boolean operation() {
        VirtualTime.Process process = VirtualTime.current().running();
        if (!process.isAlive()) {
            throw new VirtualTime.Killed();
        }
        if (!process.isOnDiskThread) {
            process.awaitDisk();
        }
        if (killAfter > 0) {
            killAfter--;
        } else if (killAfter == 0) {
            killAfter = -1;
            process.kill();
            return random.nextBoolean();
        }
        return true;
    }

    private void checkAlive() {
        if (!VirtualTime.current().running().isAlive()) {
            throw new VirtualTime.Killed();
        }
    }

    @Override
    public byte[] read(String name) {
        File file = files.get(name);
        return file == null ? null : file.cache.clone();
    }

    @Override
    public void replace(String name, byte[] content) throws IOException {
        if (name.equals("snapshot") && !VirtualTime.current().running().isOnDiskThread) {
            throw new IllegalStateException("the Raft thread writes a snapshot, and no heartbeats meanwhile");
        }
        boolean isDone = operation();
        if (failsNextForce) {
            failsNextForce = false;
            throw new IOException("Input/output error");
        }
        if (isDone) {
            files.put(name, new File(content.clone()));
            if (name.equals("vote")) {
                checkVote(content);
            }
        }
        checkAlive();
    }

    @Override
    public OpenFile open(String name) {
        File file = files.get(name);
        return new OpenFile() {
            @Override
            public void write(long position, byte[] bytes) {
                if (operation()) {
                    file.cache = written(file.cache, (int) position, bytes);
                    file.dirty.add(new Write((int) position, bytes));
                    countTruncation(bytes);
                }
                checkAlive();
            }

            @Override
            public void force() throws IOException {
                boolean isDone = operation();
                if (failsNextForce) {
                    failsNextForce = false;
                    file.dirty.clear();
                    throw new IOException("Input/output error");
                }
                if (isDone) {
                    file.dirty.forEach(write -> file.disk = written(file.disk, write.position, write.bytes));
                    file.dirty.clear();
                }
                checkAlive();
            }

            @Override
            public void close() {
                // the content stays
            }
        };
    }

    private static byte[] written(byte[] content, int position, byte[] bytes) {
        byte[] result = Arrays.copyOf(content, Math.max(content.length, position + bytes.length));
        System.arraycopy(bytes, 0, result, position, bytes.length);
        return result;
    }

    /** A record starts with its length and checksum, then its index. */
    private void countTruncation(byte[] records) {
        if (records.length > 2 * Integer.BYTES + Long.BYTES) {
            long index = ByteBuffer.wrap(records).getLong(2 * Integer.BYTES);
            if (index <= lastIndex) {
                truncations++;
            }
            lastIndex = index;
        }
    }

    @Override
    public Path path(String name) {
        return Path.of(name);
    }
}

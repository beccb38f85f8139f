package io.heliograph.kv.consul;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Fences;
import io.heliograph.kv.WriteSet;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Write sets that are sent in one transaction ({@code PUT /v1/txn}), and the operations that it consists of.
 *
 * @param writes at least one
 */
record ConsulTransaction(List<PendingWrite> writes) {

    /**
     * Consul's limit of operations per transaction, minus the one that checks the owner and the one for the services'
     * node. The largest write set has one operation more; it has no service, and is sent alone.
     */
    static final int MAX_OPERATIONS = 64 - 2;

    /** Consul's default limit for the request body, {@code txn_max_req_len}, in bytes. */
    static final int MAX_BYTES = 512 * 1024;

    /** Reserved for the brackets and the operation that checks the owner. */
    static final int OVERHEAD_BYTES = 1024;

    ConsulTransaction {
        writes = List.copyOf(writes);
    }

    /**
     * A write set that is newer than what Consul holds.
     *
     * @param set the write set
     * @param headIndex the head's ModifyIndex when it was read, 0 if the head did not exist
     * @param operations JSON of the operations, separated by commas; ASCII, so that its length is its size in bytes
     * @param size number of operations
     */
    record PendingWrite(WriteSet set, long headIndex, String operations, int size) {

        /**
         * @param headIndex the head's ModifyIndex, 0 if the head does not exist
         * @param tombstoneIndex the tombstone's ModifyIndex, 0 if there is none; ignored if the head exists
         * @param service operations for the write set's service
         */
        static PendingWrite of(WriteSet set, long headIndex, long tombstoneIndex, List<String> service) {
            List<String> operations =
                    set.isDeletion() ? deletion(set, headIndex, tombstoneIndex) : write(set, headIndex, tombstoneIndex);
            operations.addAll(service);
            return new PendingWrite(set, headIndex, String.join(",", operations), operations.size());
        }

        /** Checks that the head did not change since it was read; the other keys are overwritten. */
        private static List<String> write(WriteSet set, long headIndex, long tombstoneIndex) {
            List<String> operations = new ArrayList<>();
            if (headIndex == 0) {
                String tombstone = Fences.tombstoneKey(set.head());
                operations.add(tombstoneIndex == 0 ? checkNotExists(tombstone) : deleteCas(tombstone, tombstoneIndex));
            }
            long flags = set.revision().value();
            for (Entry entry : set.entries()) {
                operations.add(
                        entry.key().equals(set.head())
                                ? cas(entry.key(), entry.value(), flags, headIndex)
                                : setKey(entry.key(), entry.value(), flags));
            }
            return operations;
        }

        private static List<String> deletion(WriteSet set, long headIndex, long tombstoneIndex) {
            List<String> operations = new ArrayList<>();
            String tombstone = Fences.tombstoneKey(set.head());
            long flags = set.revision().value();
            if (headIndex == 0) {
                operations.add(checkNotExists(set.head()));
                operations.add(cas(tombstone, "", flags, tombstoneIndex));
            } else {
                operations.add(deleteCas(set.head(), headIndex));
                operations.add(setKey(tombstone, "", flags));
            }
            set.keys().stream().skip(1).map(ConsulTransaction::delete).forEach(operations::add);
            return operations;
        }
    }

    /** Distributes the writes, in this order, over as few transactions as the limits allow. */
    static List<ConsulTransaction> pack(List<PendingWrite> pending) {
        List<ConsulTransaction> packed = new ArrayList<>();
        List<PendingWrite> open = new ArrayList<>();
        int operations = 0;
        int bytes = 0;
        for (PendingWrite next : pending) {
            int size = next.operations().length() + 1;
            if (!open.isEmpty()
                    && (operations + next.size() > MAX_OPERATIONS || bytes + size > MAX_BYTES - OVERHEAD_BYTES)) {
                packed.add(new ConsulTransaction(open));
                open.clear();
                operations = 0;
                bytes = 0;
            }
            open.add(next);
            operations += next.size();
            bytes += size;
        }
        if (!open.isEmpty()) {
            packed.add(new ConsulTransaction(open));
        }
        return packed;
    }

    /**
     * The request body, in ASCII.
     *
     * @param first operations that are executed before all others
     */
    String json(String... first) {
        return Stream.concat(Stream.of(first), writes.stream().map(PendingWrite::operations))
                .collect(Collectors.joining(",", "[", "]"));
    }

    /** Reads a key. The transaction fails if the key does not exist. */
    static String get(String key) {
        return operation("get", key, "");
    }

    /** Sets a key if its ModifyIndex is still {@code index}; 0 creates the key if it does not exist. */
    static String cas(String key, String value, long flags, long index) {
        return operation("cas", key, valueFields(value, flags) + indexField(index));
    }

    /** Makes the transaction fail if the key's ModifyIndex is no longer {@code index}. */
    static String checkIndex(String key, long index) {
        return operation("check-index", key, indexField(index));
    }

    private static String setKey(String key, String value, long flags) {
        return operation("set", key, valueFields(value, flags));
    }

    private static String delete(String key) {
        return operation("delete", key, "");
    }

    private static String deleteCas(String key, long index) {
        return operation("delete-cas", key, indexField(index));
    }

    private static String checkNotExists(String key) {
        return operation("check-not-exists", key, "");
    }

    /** Builds the JSON by concatenation: an object mapper took a sixth of a delivery's time. */
    private static String operation(String verb, String key, String fields) {
        return "{\"KV\":{\"Verb\":\"" + verb + "\",\"Key\":" + quoted(key) + fields + "}}";
    }

    private static String indexField(long index) {
        return ",\"Index\":" + index;
    }

    private static String valueFields(String value, long flags) {
        String encoded = Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.UTF_8));
        return ",\"Value\":\"" + encoded + "\",\"Flags\":" + flags;
    }

    /** A JSON string, in ASCII. */
    static String quoted(String text) {
        StringBuilder json = new StringBuilder(text.length() + 2).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c > '~' || c == '"' || c == '\\') {
                json.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                json.append(c);
            }
        }
        return json.append('"').toString();
    }
}

package io.heliograph.kv.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;
import io.heliograph.kv.ReadBudget;
import io.heliograph.kv.StoreAdapter;

/**
 * Converts Heliograph's keys to etcd's, and builds the operations on them.
 *
 * @param prefix see {@link EtcdSettings#prefix}
 */
record EtcdKeys(String prefix) {

    /** As the start of a range, the lowest key; as its end, no limit. */
    private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

    /**
     * The number of keys is limited too, because a short key needs far more memory than it has bytes in the response.
     */
    private static final long MAX_KEYS_IN_RANGE = StoreAdapter.MAX_READ_BYTES / ReadBudget.ENTRY_BYTES;

    /** More than etcd accepts by default, and more than any key or value of Heliograph. */
    private static final int MAX_TEXT_BYTES = 2 << 20;

    /** Decodes a key or a value. A huge one is cut off, because parsers and messages make several copies of it. */
    static String text(ByteString bytes) {
        return bytes.substring(0, Math.min(bytes.size(), MAX_TEXT_BYTES)).toStringUtf8();
    }

    ByteString of(String key) {
        return ByteString.copyFromUtf8(prefix + key);
    }

    /** The inverse of {@link #of}. */
    String keyOf(KeyValue stored) {
        return text(stored.getKey()).substring(prefix.length());
    }

    RequestOp get(String key) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(of(key)))
                .build();
    }

    /** @param path without a trailing slash; empty for all keys */
    RequestOp getBelow(String path) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder()
                        .setKey(firstBelow(path))
                        .setRangeEnd(endBelow(path))
                        .setLimit(MAX_KEYS_IN_RANGE))
                .build();
    }

    ByteString firstBelow(String path) {
        ByteString first = of(path.isEmpty() ? "" : path + "/");
        return first.isEmpty() ? UNBOUNDED : first;
    }

    /** The first key after those below a path. The character after the slash is the digit 0. */
    ByteString endBelow(String path) {
        ByteString first = firstBelow(path);
        return first.equals(UNBOUNDED)
                ? UNBOUNDED
                : first.substring(0, first.size() - 1).concat(ByteString.copyFromUtf8("0"));
    }

    RequestOp put(String key, String value) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(of(key)).setValue(ByteString.copyFromUtf8(value)))
                .build();
    }

    RequestOp delete(String key) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(of(key)))
                .build();
    }
}

package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Revision;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Content of a ZooKeeper node.
 *
 * @param text the data, null if there is none
 * @param version version of the data
 */
record Znode(@Nullable String text, int version) {

    /**
     * What is known of a node before its data is read.
     *
     * @param names names of the children
     * @param bytes size of the node's data
     */
    record Children(List<String> names, int bytes) {}

    static Znode of(byte @Nullable [] data, int version) {
        return new Znode(data == null ? null : new String(data, StandardCharsets.UTF_8), version);
    }

    /** The data without surrounding white space; empty if there is none. */
    String line() {
        return text == null ? "" : text.strip();
    }

    /** The revision in a fence node. Nodes that are only parents of fences have none. */
    Revision revision() {
        return text == null ? Revision.NONE : Revision.parse(text);
    }
}

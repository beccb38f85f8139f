package io.heliograph.raft;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A change of the member list by one member (Ongaro's dissertation, section 4.1: "Safety"). Each change is one log
 * entry.
 */
public sealed interface MemberChange {

    /** Id of the member. */
    String id();

    /**
     * Adds a node, as a non-voting member until it has caught up. Updates the addresses if the node is a member
     * already.
     *
     * @param raft {@code host:port} of its Raft server
     * @param http base URL of its HTTP server
     */
    record Add(String id, String raft, String http) implements MemberChange {}

    /** Removes a member permanently. */
    record Remove(String id) implements MemberChange {}

    /**
     * Replaces the machine of a member by an empty one. The member does not vote until the new machine has caught up.
     *
     * @param raft {@code host:port} of the new machine's Raft server
     * @param http base URL of the new machine's HTTP server
     */
    record Replace(String id, String raft, String http) implements MemberChange {}

    /** Encodes the change, to be forwarded to the leader. */
    default byte[] encode() {
        List<String> fields;
        if (this instanceof Add add) {
            fields = List.of("add", add.id, add.raft, add.http);
        } else if (this instanceof Replace replace) {
            fields = List.of("replace", replace.id, replace.raft, replace.http);
        } else {
            fields = List.of("remove", id());
        }
        return String.join("\n", fields).getBytes(StandardCharsets.UTF_8);
    }

    /** @throws IllegalArgumentException if the bytes are not a change that this version knows */
    static MemberChange decode(byte[] bytes) {
        String[] fields = new String(bytes, StandardCharsets.UTF_8).split("\n", -1);
        return switch (fields[0] + " " + fields.length) {
            case "add 4" -> new Add(fields[1], fields[2], fields[3]);
            case "replace 4" -> new Replace(fields[1], fields[2], fields[3]);
            case "remove 2" -> new Remove(fields[1]);
            default -> throw new IllegalArgumentException("unknown membership change: " + fields[0]);
        };
    }
}

package io.heliograph.failover.db;

import java.util.List;

/**
 * What a server's binary logs say about its errant transactions. It contains neither passwords nor row values.
 *
 * @param transactions oldest first
 * @param omissions why something is not listed, one clause each; empty if the list is complete
 */
public record ErrantPreview(List<Transaction> transactions, List<String> omissions) {

    public static final ErrantPreview NONE = new ErrantPreview(List.of(), List.of());

    /**
     * @param gtid as the server writes it
     * @param statements without repetitions. Each ends with an ellipsis where its first value could begin
     * @param tables those of its row events, as {@code schema.table}. Other statements name their tables themselves
     */
    public record Transaction(String gtid, List<String> statements, List<String> tables) {}
}

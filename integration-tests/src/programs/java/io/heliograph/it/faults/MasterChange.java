package io.heliograph.it.faults;

/** An entry of {@code GET /v1/history}. */
record MasterChange(String alias, String from, String to, String reason, long revision) {}

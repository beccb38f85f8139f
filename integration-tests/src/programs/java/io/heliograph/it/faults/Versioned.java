package io.heliograph.it.faults;

/** A value and its revision. */
record Versioned(String value, long revision) {}

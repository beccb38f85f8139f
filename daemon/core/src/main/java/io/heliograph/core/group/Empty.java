package io.heliograph.core.group;

/** The request of a query that has no arguments, or a response that only says "received". */
public record Empty() {}

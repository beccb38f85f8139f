package io.heliograph.failover.model;

import java.util.Locale;

/** The points of a switchover, failover or rebuild at which the leader runs a program of the operator's, in order. */
public enum Hook {
    /** Before any demotion. It may veto, unless the reparent is forced. */
    PRE_FAILOVER,
    /** In a failover only. Exit code 0 means that the old master is stopped or isolated. */
    FENCE,
    /** After the old master is fenced, and before the candidate is published. */
    PRE_PROMOTE,
    /** After a master has become writable, even the old one. It cannot veto. */
    POST_PROMOTE,
    /** Saves the errant transactions of a server before it is erased. */
    PRE_REBUILD,
    /** Replaces a server's data by a copy. */
    REBUILD;

    /** The name in kebab case, as in the configuration. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

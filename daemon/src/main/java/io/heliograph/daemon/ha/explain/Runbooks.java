package io.heliograph.daemon.ha.explain;

/**
 * Each condition of a cluster, node or store has a page of its name in {@code docs/runbooks}, which every node serves.
 */
public final class Runbooks {

    private Runbooks() {}

    /**
     * Returns the path of a condition's runbook on any node, with a leading slash.
     *
     * @param condition its name in the API, such as {@code dead-master}
     */
    public static String path(String condition) {
        return "/docs/runbooks/" + condition + ".md";
    }
}

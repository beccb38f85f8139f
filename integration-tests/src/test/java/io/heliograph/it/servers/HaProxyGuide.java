package io.heliograph.it.servers;

/** The configurations of {@value #PAGE}, put together as that page says. */
public final class HaProxyGuide {
    public static final String PAGE = "docs/how-to/connect/haproxy.md";

    private HaProxyGuide() {}

    public static String withConsul() {
        return block("haproxy.cfg with Consul");
    }

    public static String withConsulAndQuorumCheck() {
        return insertBefore("  server-template", block("In each listen section"), withConsul())
                + "\n" + block("The quorum check")
                + "\n" + block("The agent for the recipe with Consul");
    }

    public static String withoutConsul() {
        return block("haproxy.cfg without Consul");
    }

    public static String withoutConsulWithQuorumCheck() {
        return insertBefore("  http-after-response", block("In frontend heliograph-agent"), withoutConsul()) + "\n"
                + block("The quorum check");
    }

    public static String withoutConsulWithReads() {
        return withoutConsul() + "\n" + block("A port for reads");
    }

    private static String block(String name) {
        return Documentation.block(PAGE, name);
    }

    private static String insertBefore(String line, String addition, String configuration) {
        int at = configuration.indexOf(line);
        if (at < 0) {
            throw new IllegalStateException(PAGE + " has no line that begins with '" + line + "'");
        }
        return configuration.substring(0, at) + addition + configuration.substring(at);
    }
}

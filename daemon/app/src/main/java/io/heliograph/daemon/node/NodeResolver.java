package io.heliograph.daemon.node;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.net.JvmResolver;
import io.heliograph.net.KnownHosts;
import io.heliograph.net.NameLookup;
import java.lang.reflect.InaccessibleObjectException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a node resolves host names. Threads: any.
 *
 * @param dns never gives a remembered address, so use it for the addresses that are published
 * @param known keeps the stores and the other nodes reachable while DNS is down
 */
public record NodeResolver(NameLookup.Resolver dns, KnownHosts known) implements AutoCloseable {

    /** Between two calls of {@link KnownHosts#keep}. */
    public static final Duration PAUSE = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(NodeResolver.class);

    /** Routes all lookups of this process through {@link #known}, if this Java allows that. */
    public static NodeResolver install() {
        try {
            JvmResolver jvm = new JvmResolver();
            KnownHosts known = new KnownHosts(jvm);
            jvm.replaceWith(known::resolve);
            return new NodeResolver(jvm, known);
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            LOG.warn("With this Java, the node cannot connect to stores by name while DNS is down: {}", e.toString());
            return new NodeResolver(InetAddress::getAllByName, new KnownHosts(InetAddress::getAllByName));
        }
    }

    /** Present while the node relies on a remembered address, which a restart would lose. */
    public Optional<ActiveCondition> warning() {
        List<String> hosts = known.unresolved();
        return hosts.isEmpty()
                ? Optional.empty()
                : Optional.of(ActiveCondition.of(
                                Condition.DNS_FAILURE,
                                "the node cannot resolve " + String.join(", ", hosts)
                                        + ", and connects to the last known addresses",
                                Remedy.of("Correct DNS or /etc/hosts on its machine. Do not restart the node before"
                                        + " that, because it would forget the addresses."))
                        .withImpact(Impact.NONE_YET));
    }

    @Override
    public void close() {
        known.close();
    }
}

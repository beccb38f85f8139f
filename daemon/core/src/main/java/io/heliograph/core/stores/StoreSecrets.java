package io.heliograph.core.stores;

import io.heliograph.core.condition.UnencryptedSecret;
import io.heliograph.core.config.Configuration.ConsulStore;
import io.heliograph.core.config.Configuration.EtcdStore;
import io.heliograph.core.config.Configuration.KubernetesStore;
import io.heliograph.core.config.Configuration.Store;
import io.heliograph.core.config.Configuration.ZooKeeperStore;
import io.heliograph.net.HostLocal;
import java.util.Optional;
import org.apache.commons.lang3.Strings;

/** Finds the stores whose credentials cross a network without TLS, although their settings do not permit that. */
public final class StoreSecrets {

    private static final String PERMIT = " On a trusted network, you can give it 'tls: none' instead.";

    private StoreSecrets() {}

    /** As far as the settings show it. These stores cannot offer TLS on a port without it. Can read a file. */
    public static Optional<UnencryptedSecret> unencrypted(Store store) {
        return step(store)
                .filter(step -> !store.options().permitsClearText()
                        && !store.hosts().stream().allMatch(HostLocal::isLoopback))
                .map(step -> secret(store, step));
    }

    /** For a database that has turned out not to accept an encrypted login. */
    static UnencryptedSecret ofDatabase(Store store) {
        return secret(
                store,
                "Give the database of the store " + store.name() + " a certificate, and add sslmode=verify-full and its"
                        + " CA to the url. On a trusted network, you can add sslmode=disable instead.");
    }

    /** Empty with TLS, and without a credential. */
    private static Optional<String> step(Store store) {
        String give = "Give the store " + store.name();
        if (store instanceof ConsulStore consul && isHttp(consul.url()) && hasLogin(consul)) {
            return Optional.of(give + " an https url, or use an agent on loopback." + PERMIT);
        } else if (store instanceof EtcdStore etcd && isHttp(etcd.endpoints().get(0)) && etcd.user() != null) {
            return Optional.of(give + " https endpoints." + PERMIT);
        } else if (store instanceof ZooKeeperStore zookeeper
                && zookeeper.access().tls() == null
                && zookeeper.access().authFile() != null) {
            return Optional.of(give + " tls.ca, and connect to the secure port." + PERMIT);
        } else if (store instanceof KubernetesStore kubernetes && kubernetes.sendsLoginOverHttp()) {
            return Optional.of(give + " an https server in its kubeconfig.");
        }
        return Optional.empty();
    }

    private static boolean hasLogin(ConsulStore store) {
        return store.tokenFile() != null
                || store.environment().token() != null
                || store.environment().basicAuth() != null;
    }

    private static boolean isHttp(String url) {
        return !Strings.CI.startsWith(url.strip(), "https:");
    }

    private static UnencryptedSecret secret(Store store, String step) {
        return new UnencryptedSecret(
                "the login of the store " + store.name() + " goes to " + String.join(", ", store.hosts())
                        + " without TLS",
                step);
    }
}

package io.heliograph.daemon.node;

import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Loopback;
import io.heliograph.core.stores.StoreSecrets;
import java.util.ArrayList;
import java.util.List;

/** Warnings about valid but insecure settings, with which unauthorized clients can change masters. */
public final class SecurityWarnings {

    private SecurityWarnings() {}

    /** Returns one line per insecure setting. */
    public static List<String> of(Configuration configuration) {
        List<String> warnings = new ArrayList<>(ofListeners(configuration));
        configuration.stores().forEach(store -> store.tlsWarning().ifPresent(warnings::add));
        configuration.stores().stream()
                .flatMap(store -> StoreSecrets.unencrypted(store).stream())
                .forEach(secret -> warnings.add("STORE LOGIN NOT ENCRYPTED: " + secret.fact() + ". " + secret.step()));
        return warnings;
    }

    /** As {@link #of}, without the stores. A store logs its warning whenever it is opened. */
    public static List<String> ofListeners(Configuration configuration) {
        List<String> warnings = new ArrayList<>();
        Configuration.Raft raft = configuration.raft();
        if (raft.tls() == null && !Loopback.isLoopback(raft.listen())) {
            warnings.add("NO ENCRYPTION BETWEEN NODES: anyone who can reach raft.listen " + raft.listen()
                    + " can read and change every master; set raft.tls on every node, see docs/how-to/tls.md");
        }

        Configuration.Http http = configuration.http();
        if (Loopback.isLoopback(http.listen())) {
            return warnings;
        }
        if (http.auth() == null) {
            warnings.add("NO AUTHENTICATION: anyone who can reach http.listen " + http.listen()
                    + " can change every master; set http.auth, see docs/how-to/access.md");
        } else if (http.tls() == null) {
            warnings.add("TOKENS SENT WITHOUT ENCRYPTION: anyone who can read the network traffic of http.listen "
                    + http.listen() + " can use the tokens; set http.tls, or put a proxy with TLS in front of a"
                    + " loopback address, see docs/how-to/access.md");
        }
        return warnings;
    }
}

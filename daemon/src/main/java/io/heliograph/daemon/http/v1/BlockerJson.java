package io.heliograph.daemon.http.v1;

import io.heliograph.daemon.ha.model.Blocker;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The schema {@code Blocker}. */
record BlockerJson(Blocker.Kind name, @Nullable HostPort server, String message, String command, boolean ignorable) {

    static List<BlockerJson> of(List<Blocker> blockers) {
        return blockers.stream()
                .map(each -> new BlockerJson(
                        each.kind(),
                        each.server(),
                        each.message(),
                        each.command(),
                        each.kind().isIgnorable()))
                .toList();
    }
}

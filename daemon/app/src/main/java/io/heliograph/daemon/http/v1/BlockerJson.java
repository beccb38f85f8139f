package io.heliograph.daemon.http.v1;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.failover.model.Blocker;
import io.heliograph.net.HostPort;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The schema {@code Blocker}. */
record BlockerJson(String name, @Nullable HostPort server, String message, Remedy remedy, boolean ignorable) {

    static List<BlockerJson> of(List<Blocker> blockers) {
        return blockers.stream()
                .map(each -> new BlockerJson(
                        each.kind().text(),
                        each.server(),
                        each.message(),
                        each.remedy(),
                        each.kind().isIgnorable()))
                .toList();
    }
}

package io.heliograph.daemon.http.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.http.write.WaitOptions.Level;
import io.heliograph.fsm.KnownStores;
import io.heliograph.kv.Revision;
import io.heliograph.raft.GroupMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeliveryWaitTest {

    private static final List<GroupMember> MEMBERS = Stream.of("dc1", "dc2", "dc3")
            .map(id -> GroupMember.asConfigured(id, true))
            .toList();

    @Test
    void when_the_first_members_suffice_then_the_last_one_is_still_queried_and_listed() {
        DeliveryWait wait = new DeliveryWait(
                new WaitOptions(Level.QUORUM, Duration.ofSeconds(20)),
                Map.of("a", new Revision(7)),
                "dc1",
                MEMBERS,
                new KnownStores(List.of()),
                (member, heads, timeout) -> member.id().equals("dc3")
                        ? CompletableFuture.failedFuture(new IOException("refused"))
                        : CompletableFuture.completedFuture(Map.of("internal", true)),
                Runnable::run);

        assertThat(wait.start().join()).isTrue();

        assertThat(wait.known()).containsOnlyKeys("dc1", "dc2");
        assertThat(wait.unreachable()).containsExactly("dc3");
    }
}

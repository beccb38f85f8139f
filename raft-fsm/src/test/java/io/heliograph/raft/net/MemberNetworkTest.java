package io.heliograph.raft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.net.HostPort;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Changes of the member list while requests are sent, and host names of members. */
class MemberNetworkTest {

    private MemberNetwork a;
    private MemberNetwork b;
    private String addressA;
    private String addressB;

    @BeforeEach
    void open() throws Exception {
        addressA = Net.freeAddress();
        a = Net.open("a", addressA, Map.of("a", addressA));
        addressB = Net.freeAddress();
        b = Net.open("b", addressB, Map.of("a", addressA, "b", addressB));
    }

    @AfterEach
    void close() {
        a.close();
        b.close();
    }

    private static <T> T result(CompletableFuture<T> future) throws Exception {
        return future.get(Net.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Test
    void when_a_member_is_added_then_requests_reach_it() throws Exception {
        assertThatThrownBy(() -> result(Net.who(a, "b"))).hasMessageContaining("no member has the id b");

        a.setMembers(Map.of("a", addressA, "b", addressB));

        assertThat(result(Net.who(a, "b"))).isEqualTo("b");
    }

    @Test
    void when_a_member_is_removed_then_its_connection_is_closed_and_pending_requests_fail_at_once() throws Exception {
        a.setMembers(Map.of("b", addressB));
        b.serve("never", request -> new CompletableFuture<>());
        assertThat(result(Net.who(a, "b"))).isEqualTo("b");
        CompletableFuture<byte[]> waiting = a.send("b", "never", new byte[0], Duration.ofMinutes(10));

        a.setMembers(Map.of("a", addressA));

        assertThatThrownBy(() -> result(waiting))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("the connection was closed");
        assertThatThrownBy(() -> result(Net.who(a, "b"))).hasMessageContaining("no member has the id b");
    }

    @Test
    void when_a_member_moves_then_requests_go_to_its_new_address() throws Exception {
        a.setMembers(Map.of("b", addressB));
        assertThat(result(Net.who(a, "b"))).isEqualTo("b");
        String newAddress = Net.freeAddress();

        try (MemberNetwork moved = Net.open("b", newAddress, Map.of("a", addressA))) {
            moved.serve("where", request -> CompletableFuture.completedFuture(new byte[] {2}));
            b.serve("where", request -> CompletableFuture.completedFuture(new byte[] {1}));

            a.setMembers(Map.of("b", newAddress));

            assertThat(result(a.send("b", "where", new byte[0], Net.TIMEOUT))).containsExactly(2);
        }
    }

    @Test
    void when_other_members_change_then_pending_requests_continue() throws Exception {
        a.setMembers(Map.of("b", addressB));
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        CompletableFuture<Void> received = new CompletableFuture<>();
        b.serve("later", request -> {
            received.complete(null);
            return response;
        });
        CompletableFuture<byte[]> waiting = a.send("b", "later", new byte[0], Net.PATIENCE);
        result(received);

        a.setMembers(Map.of("a", addressA, "b", addressB, "c", Net.freeAddress()));
        response.complete(new byte[] {7});

        assertThat(result(waiting)).containsExactly(7);
    }

    /** Heartbeats would otherwise wait behind it on a slow link. */
    @Test
    void when_a_request_is_large_then_it_uses_another_connection() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout((int) Net.PATIENCE.toMillis());
            a.setMembers(Map.of("b", "127.0.0.1:" + silent.getLocalPort()));

            a.send("b", "any", new byte[MemberMessaging.LARGE_REQUEST_BYTES], Net.TIMEOUT);
            try (Socket first = silent.accept()) {
                a.send("b", "any", new byte[MemberMessaging.LARGE_REQUEST_BYTES + 1], Net.TIMEOUT);
                try (Socket second = silent.accept()) {
                    assertThat(second.getPort()).isNotEqualTo(first.getPort());
                }
            }
        }
    }

    @Test
    void when_one_address_is_invalid_then_nothing_changes() throws Exception {
        a.setMembers(Map.of("b", addressB));

        assertThatThrownBy(() -> a.setMembers(Map.of("c", "10.0.0.1")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'10.0.0.1' is not host:port");

        assertThat(result(Net.who(a, "b"))).isEqualTo("b");
    }

    @Test
    void when_the_lookup_of_one_host_hangs_then_requests_to_others_are_not_delayed() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        String addressB = Net.freeAddress();
        try (MemberNetwork b = Net.open("b", addressB, Map.of());
                MemberNetwork a = MemberNetwork.open(
                        "test",
                        "a",
                        Net.freeAddress(),
                        Map.of(
                                "b",
                                "good.example.org:" + HostPort.parse(addressB).port(),
                                "hung",
                                "hung.example.org:10008"),
                        null,
                        host -> {
                            if (host.startsWith("hung")) {
                                waitForEver(never);
                            }
                            return new InetAddress[] {InetAddress.getByName("127.0.0.1")};
                        })) {
            assertThat(b).isNotNull();
            List<CompletableFuture<String>> hung = List.of(Net.who(a, "hung"), Net.who(a, "hung"));

            for (int i = 0; i < 100; i++) {
                assertThat(result(Net.who(a, "b"))).isEqualTo("b");
            }

            // a later request overtakes one that waits; on a busy machine, those above have had their timeout by now
            await().atMost(Net.PATIENCE).until(() -> {
                CompletableFuture<String> before = Net.who(a, "hung");
                return result(Net.who(a, "b")).equals("b") && !before.isDone();
            });
            for (CompletableFuture<String> waiting : hung) {
                assertThatThrownBy(() -> result(waiting)).hasMessageContaining("hung.example.org");
            }
        }
    }

    @Test
    void when_one_ip_address_of_a_host_is_dead_then_the_next_attempt_uses_the_other() throws Exception {
        String addressB = Net.freeAddress();
        try (MemberNetwork b = Net.open("b", addressB, Map.of());
                MemberNetwork a = MemberNetwork.open(
                        "test",
                        "a",
                        Net.freeAddress(),
                        Map.of(
                                "b",
                                "two.example.org:" + HostPort.parse(addressB).port()),
                        null,
                        host -> new InetAddress[] {
                            InetAddress.getByName("127.0.0.3"), InetAddress.getByName("127.0.0.1")
                        })) {
            assertThat(b).isNotNull();
            assertThatThrownBy(() -> result(Net.who(a, "b"))).hasMessageContaining("127.0.0.3");

            assertThat(result(Net.who(a, "b"))).isEqualTo("b");
        }
    }

    private static void waitForEver(CountDownLatch never) throws UnknownHostException {
        try {
            never.await();
        } catch (InterruptedException e) {
            throw new UnknownHostException("interrupted");
        }
    }
}

package io.heliograph.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KnownHostsTest {

    private static final String NO_ANSWER = "";

    private volatile CompletableFuture<String> answer = CompletableFuture.completedFuture("127.0.0.1");

    @AutoClose
    private final KnownHosts hosts = new KnownHosts(host -> {
        String address = answer.join();
        if (address.equals(NO_ANSWER)) {
            throw new UnknownHostException(host);
        }
        return InetAddress.getAllByName(address);
    });

    private String resolve(String host) throws UnknownHostException {
        return hosts.resolve(host)[0].getHostAddress();
    }

    private void answerWith(String address) {
        answer = CompletableFuture.completedFuture(address);
    }

    @BeforeEach
    void learn() throws UnknownHostException {
        hosts.keep(List.of("Store"));
        resolve("store");
        resolve("master");
    }

    @Test
    void when_dns_fails_then_only_kept_hosts_have_an_address() throws UnknownHostException {
        answerWith(NO_ANSWER);
        assertThat(resolve("STORE")).isEqualTo("127.0.0.1");
        assertThatThrownBy(() -> resolve("master")).isInstanceOf(UnknownHostException.class);

        hosts.keep(List.of());
        assertThatThrownBy(() -> resolve("store")).isInstanceOf(UnknownHostException.class);
    }

    @Test
    void when_dns_hangs_then_the_last_address_serves_until_the_answer_arrives() throws UnknownHostException {
        answer = new CompletableFuture<>();
        assertThat(resolve("store")).isEqualTo("127.0.0.1");

        answer.complete("127.0.0.2");
        await().until(() -> resolve("store"), "127.0.0.2"::equals);
        answerWith(NO_ANSWER);
        assertThat(resolve("store")).isEqualTo("127.0.0.2");
    }

    @Test
    void when_a_kept_host_does_not_resolve_then_it_is_listed_until_it_does() {
        answerWith(NO_ANSWER);
        awaitUnresolved(List.of("store"));
        answerWith("127.0.0.1");
        awaitUnresolved(List.of());
    }

    private void awaitUnresolved(List<String> expected) {
        await().untilAsserted(() -> {
            hosts.keep(List.of("store", "never-resolved"));
            assertThat(hosts.unresolved()).isEqualTo(expected);
        });
    }
}

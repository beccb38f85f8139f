package io.heliograph.core.masters;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.Master;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.core.fakes.FakeClock;
import io.heliograph.core.fakes.FakeLog;
import io.heliograph.core.fakes.StateMachineFixture;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes, each with its own {@code /etc/hosts}. dc1 leads. */
@Tag("ci")
class MasterAddressesTest {

    private static final HostPort DB1 = HostPort.parse("db1:3306");
    private static final HostPort DB2 = HostPort.parse("db2:3306");

    private static final class Node {
        final Map<String, String> hosts = new ConcurrentHashMap<>(Map.of("db1", "192.0.2.1", "db2", "192.0.2.2"));
        final StateMachineFixture state = new StateMachineFixture();
        final AddressResolver resolver = new AddressResolver(this::lookUp);
        final FakeLog log;
        final WriteService writes;

        Node(String id) {
            log = new FakeLog(id, state.machine());
            writes = new WriteService(
                    log,
                    state.machine()::state,
                    () -> 0,
                    resolver,
                    new FakeClock(),
                    "mysql/master",
                    Duration.ofSeconds(1),
                    FormatLevel.SUPPORTED);
        }

        private InetAddress[] lookUp(String host) throws UnknownHostException {
            if (!hosts.containsKey(host)) {
                throw new UnknownHostException(host);
            }
            String[] texts = hosts.get(host).split(" ", -1);
            InetAddress[] addresses = new InetAddress[texts.length];
            for (int i = 0; i < texts.length; i++) {
                // getByName would convert it to IPv4
                addresses[i] = texts[i].equals("::ffff:127.0.1.1")
                        ? Inet6Address.getByAddress(
                                host, new byte[] {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, 127, 0, 1, 1}, 0)
                        : InetAddress.getByName(texts[i]);
            }
            return addresses;
        }

        void refresh() {
            new AddressRefresher(log, state.machine()::state, writes).round();
        }
    }

    private final Node dc1 = new Node("dc1");
    private final Node dc2 = new Node("dc2");
    private final Node dc3 = new Node("dc3");
    private final List<Node> all = List.of(dc1, dc2, dc3);

    @BeforeEach
    void connect() {
        FakeLog.connect(dc1.log, dc2.log, dc3.log);
        dc2.log.becomeFollower("dc1");
        dc3.log.becomeFollower("dc1");
        runOn("10.0.0.1");
    }

    private void runOn(String host) {
        List<GroupMember> members = all.stream()
                .map(node -> new GroupMember(node.log.status().self(), host + ":1", "", true))
                .toList();
        all.forEach(node -> node.log.members(members));
    }

    @AfterEach
    void close() {
        all.forEach(node -> node.resolver.close());
    }

    private RegisteredCluster cluster() {
        return dc1.state.machine().state().clusters().get("orders").orElseThrow();
    }

    private void expect(HostPort master, String ipv4) {
        assertThat(cluster().master()).isEqualTo(new Master(master, ipv4, ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "127.0.1.1",
                "::1",
                "::ffff:127.0.1.1",
                "0.0.0.0",
                "::",
                "169.254.0.7",
                "fe80::1",
                "127.0.1.1 ::1 192.0.2.1"
            })
    void when_a_node_gets_a_host_local_address_then_no_write_publishes_it(String answer) {
        dc1.hosts.put("db1", answer);

        dc1.writes.add("orders", DB1, false, null);
        expect(DB1, "192.0.2.1");
        dc1.refresh();
        expect(DB1, "192.0.2.1");
        dc1.writes.submitAll();
        expect(DB1, "192.0.2.1");
        dc2.writes.publish("orders", DB2, false, null, 0, "", "");
        dc1.writes.publish("orders", DB1, false, null, 0, "", "");
        expect(DB1, "192.0.2.1");
    }

    @Test
    void when_the_leader_runs_on_the_promoted_server_then_it_publishes_the_answer_of_another_node() {
        dc1.writes.add("orders", DB1, false, null);
        dc1.writes.configure(
                cluster(),
                new ClusterSettings(Monitoring.Kind.MYSQL, List.of(DB1, DB2), FailoverPolicy.NONE, Placement.NONE));
        dc1.hosts.put("db2", "127.0.1.1");
        dc2.log.becomeSilent();
        Command.SetMaster set = new Command.SetMaster("orders", "x", new Master(DB2, "", ""), null, false, "", 0, 0);

        dc1.writes
                .commit(new Command.SetDetectedMaster(set, cluster().revision().value()), Runnable::run)
                .join();

        expect(DB2, "192.0.2.2");
    }

    @Test
    void when_all_nodes_get_a_loopback_address_then_only_a_group_on_loopback_publishes_it() {
        all.forEach(node -> node.hosts.put("db1", "127.0.1.1"));
        assertThat(dc1.writes.add("orders", DB1, false, null)).isInstanceOf(WriteOutcome.Refused.class);
        dc1.writes.add("orders", DB1, true, null);
        expect(DB1, "");

        runOn("127.0.0.1");
        dc1.refresh();
        expect(DB1, "127.0.1.1");
    }

    @Test
    void when_a_group_on_loopback_has_published_a_routable_address_then_a_loopback_address_does_not_replace_it() {
        runOn("127.0.0.1");
        dc1.writes.add("orders", DB1, false, null);
        all.forEach(node -> node.hosts.put("db1", "127.0.1.1"));
        dc1.refresh();
        dc1.writes.submitAll();
        expect(DB1, "192.0.2.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "127.0.0.1"})
    void when_the_operator_names_a_loopback_host_then_it_is_published_without_a_warning(String host) {
        dc1.hosts.put("localhost", "127.0.0.1");
        dc1.writes.add("orders", new HostPort(host, 3306), false, null);
        dc1.refresh();
        expect(new HostPort(host, 3306), "127.0.0.1");
        assertThat(dc1.writes.addressWarning()).isEmpty();
    }

    @Test
    void when_a_published_name_stops_resolving_then_its_address_stays_and_the_node_warns_until_it_resolves_again() {
        dc1.writes.add("orders", DB1, false, null);

        dc1.hosts.remove("db1");
        dc1.refresh();

        expect(DB1, "192.0.2.1");
        assertThat(dc1.writes.addressWarning().orElseThrow().message()).contains("db1", "to no address");

        dc1.hosts.put("db1", "192.0.2.1");
        dc1.refresh();
        assertThat(dc1.writes.addressWarning()).isEmpty();
    }

    @Test
    void when_one_node_gets_another_address_then_it_warns_until_a_second_one_agrees() {
        dc1.writes.add("orders", DB1, false, null);
        dc1.hosts.put("db1", "192.0.2.99");
        all.forEach(Node::refresh);
        dc1.writes.submitAll();
        dc1.writes.publish("orders", DB1, false, null, 0, "", "");
        expect(DB1, "192.0.2.1");
        assertThat(dc1.writes.addressWarning().orElseThrow().message())
                .contains("dc1", "db1", "orders", "192.0.2.99", "192.0.2.1 is published");
        assertThat(dc2.writes.addressWarning()).isEmpty();

        dc2.hosts.put("db1", "192.0.2.99");
        all.forEach(Node::refresh);
        expect(DB1, "192.0.2.99");
        assertThat(dc1.writes.addressWarning()).isEmpty();
        assertThat(dc3.writes.addressWarning()).isPresent();
    }

    @Test
    void when_only_one_node_can_resolve_a_name_then_its_new_address_needs_a_submit() {
        dc2.hosts.clear();
        dc3.hosts.clear();
        dc1.writes.add("orders", DB1, false, null);
        dc1.hosts.put("db1", "192.0.2.99");
        dc1.refresh();
        expect(DB1, "192.0.2.1");
        dc1.writes.submit("orders");
        expect(DB1, "192.0.2.99");
    }

    @Test
    void when_a_change_of_master_has_published_a_stale_address_then_the_followers_correct_it() {
        dc1.writes.add("orders", DB1, false, null);
        dc1.hosts.put("db2", "192.0.2.99");
        dc1.writes.publish("orders", DB2, false, null, 0, "", "");
        expect(DB2, "192.0.2.99");
        dc2.refresh();
        expect(DB2, "192.0.2.2");
    }
}

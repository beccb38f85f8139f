package io.heliograph.fsm;

import static io.heliograph.fsm.Machine.aliased;
import static io.heliograph.fsm.Machine.publish;
import static io.heliograph.fsm.Machine.put;
import static io.heliograph.fsm.Machine.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.KnownStore;
import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.FailoverRestrictions;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class SnapshotCodecTest {

    private static final long GROUP = 0x0123456789abcdefL;
    private static final byte[] EXAMPLE = exampleBytes();

    private final SnapshotCodec codec = new SnapshotCodec(Machine.CLUSTER, FormatLevel.FIRST);

    /** A state with every part in use. */
    private static Machine example() {
        Machine m = new Machine();
        m.done(new Command.BeginGroup(1, GROUP));
        m.register("orders", "db1:3306");
        m.register("größe", "[2001:db8::1]:3307");
        m.done(new Command.Attributed("alice, token", publish("orders", "db2:3306")));
        m.done(Machine.setMaster("orders", "db5:3306", null, false, 7));
        m.done(put("feature/x", "on"));
        m.done(submit(aliased("größe", "[2001:db8::1]:3307", "")));
        m.done(Machine.remove("größe"));
        m.register("billing", "db3:3306");
        m.register("users", "db4:3306");
        m.done(new Command.DeleteCluster("billing"));
        m.done(new Command.CreateToken(
                new AccessToken("hook", "write", List.of("orders"), "sha256$c2FsdA$aGFzaA", "alice", 9, 99)));
        m.done(new Command.RevokeToken("old", List.of("sha256$c2FsdA$b2xk"), List.of()));
        m.done(new Command.RecordNotified(7));
        m.done(new Command.RecordStores(
                "dc1",
                List.of(new KnownStore("dc1", "east", "consul", "consul", "dc2/consul")
                        .withConfirmed(
                                new Revision(7),
                                Map.of("orders", new KnownStore.Lapse(new Revision(5), HostPort.parse("db1:3306"))))
                        .asMissing())));
        m.done(new Command.Pause("", null, 97, 9, ""));
        beginFailover(m);
        return m;
    }

    private static void beginFailover(Machine m) {
        HostPort from = HostPort.parse("db5:3306");
        HostPort replica = HostPort.parse("db6:3306");
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(from, replica))));
        m.done(new Command.SetKnown(
                "orders",
                revision(m),
                List.of(new KnownServer(replica, "1700000000", 12, 0, "0-1:1-9", "0-1:1-9,0-2:1-4"))));
        SemiSync semiSync = new SemiSync(List.of(replica), 1, 10_000);
        FailoverPolicy policy = new FailoverPolicy(
                FailoverPolicy.Mode.AUTOMATIC,
                new FailoverPolicy.AckWait(1, 10_000),
                AcksFrom.OTHER_DATA_CENTRE,
                true,
                5_000,
                List.of(from),
                new FailoverPolicy.Timing(30_000, 45_000, 600_000L),
                true);
        Placement placement = new Placement(Map.of(replica, "dc2", from, "dc1"), List.of(replica), true);
        m.done(m.configure(
                "orders", new ClusterSettings(Monitoring.Kind.MYSQL, List.of(from, replica), policy, placement)));
        m.done(new Command.Pause("orders", replica, 99, 9, "upgrade"));
        m.done(new Command.Pause("orders", null, 98, 9, ""));
        Reparent reparent = Reparent.of(
                Reparent.Kind.MANUAL_FAILOVER,
                from,
                from,
                new Reparent.Baseline(semiSync, true, List.of(replica), List.of(replica), List.of(from), "0-1:1-9"),
                "db5 is off");
        m.done(new Command.BeginReparent("orders", revision(m), reparent, 8));
    }

    private static long revision(Machine m) {
        return m.machine
                .state()
                .clusters()
                .get("orders")
                .orElseThrow()
                .revision()
                .value();
    }

    private static byte[] exampleBytes() {
        return example().machine.snapshot();
    }

    @Test
    void when_a_state_is_encoded_and_decoded_then_it_is_unchanged() {
        ReplicatedState read = codec.decode(exampleBytes());
        ReplicatedState expected = example().machine.state();
        assertThat(read.epoch()).isEqualTo(1);
        assertThat(read.lastIndex()).isEqualTo(22);
        assertThat(read.desired().all())
                .containsExactlyElementsOf(expected.desired().all());
        assertThat(read.clusters().all())
                .containsExactlyElementsOf(expected.clusters().all());
        assertThat(read.history().all()).isEqualTo(expected.history().all()).hasSize(2);
        assertThat(read.pausedUntil()).isEqualTo(97);
        assertThat(read.clusters().get("orders").orElseThrow().isDemoting()).isTrue();
        assertThat(read.notified()).isEqualTo(7);
        assertThat(read.group()).isEqualTo(GROUP);
        assertThat(read.level()).isEqualTo(FormatLevel.FIRST);
        assertThat(read.tokens()).isEqualTo(expected.tokens());
    }

    @Test
    void when_all_clusters_are_paused_then_a_snapshot_keeps_the_caller_and_the_reason() {
        Machine m = example();
        m.done(new Command.Attributed("alice", new Command.Pause("", null, 99, 9, "rewiring")));

        assertThat(codec.decode(m.machine.snapshot()).pause())
                .isEqualTo(new FailoverRestrictions.Pause(null, 99, "rewiring", "alice"));
    }

    @Test
    void when_a_state_is_decoded_then_epoch_and_index_are_kept() {
        byte[] bytes = codec.encode(new ReplicatedState(5, 77));
        assertThat(codec.decode(bytes).epoch()).isEqualTo(5);
        assertThat(codec.decode(bytes).lastIndex()).isEqualTo(77);
    }

    @Test
    void when_any_bit_is_flipped_then_decoding_fails() {
        byte[] good = exampleBytes();
        for (int place = 0; place < good.length; place++) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] bad = good.clone();
                bad[place] ^= (byte) (1 << bit);
                assertUndecodable(bad);
            }
        }
    }

    @Test
    void when_bytes_are_missing_or_added_then_decoding_fails() {
        byte[] good = exampleBytes();
        for (int length = 0; length < good.length; length++) {
            assertUndecodable(Arrays.copyOf(good, length));
        }
        assertUndecodable(Arrays.copyOf(good, good.length + 1));
    }

    @Property(tries = 1000)
    void when_bytes_are_random_then_decoding_fails(@ForAll @Size(max = 100) byte[] random) {
        assertUndecodable(random);
    }

    /** Damage behind a correct checksum. */
    @Property(tries = 2000)
    void when_random_bytes_have_a_correct_checksum_then_decoding_succeeds_or_throws_a_snapshot_exception(
            @ForAll @Size(min = 1, max = 200) byte[] random, @ForAll int place) {
        byte[] bytes = EXAMPLE.clone();
        int from = 8 + Math.floorMod(place, bytes.length - 12);
        System.arraycopy(random, 0, bytes, from, Math.min(random.length, bytes.length - 4 - from));
        try {
            codec.decode(withChecksum(bytes));
        } catch (SnapshotException e) {
            assertThat(e.getMessage()).isNotEmpty();
        }
    }

    private static byte[] withChecksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length - 4);
        ByteBuffer.wrap(bytes).putInt(bytes.length - 4, (int) crc.getValue());
        return bytes;
    }

    @Test
    void when_a_snapshot_belongs_to_another_group_then_the_error_names_both() {
        assertThatThrownBy(() -> new SnapshotCodec("other", FormatLevel.FIRST).decode(exampleBytes()))
                .isInstanceOf(SnapshotException.class)
                .hasMessage("the snapshot belongs to group 'test', not 'other'");
    }

    @Test
    void when_the_version_is_newer_then_the_error_says_so_even_without_a_valid_checksum() {
        byte[] bytes = exampleBytes();
        ByteBuffer.wrap(bytes).putInt(4, 99);
        assertThatThrownBy(() -> codec.decode(bytes))
                .isInstanceOf(SnapshotException.class)
                .hasMessageContaining("format level 99")
                .hasMessageContaining("run a newer version");
    }

    private void assertUndecodable(byte[] bytes) {
        assertThatThrownBy(() -> codec.decode(bytes))
                .isInstanceOf(SnapshotException.class)
                .satisfies(e -> assertThat(e.getMessage()).isNotEmpty().doesNotContain("\n"));
    }
}

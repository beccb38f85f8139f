package io.heliograph.fsm;

import static io.heliograph.fsm.Machine.aliased;
import static io.heliograph.fsm.Machine.failover;
import static io.heliograph.fsm.Machine.put;
import static io.heliograph.fsm.Machine.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.FailoverPolicy;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.Golden;
import io.heliograph.command.KnownServer;
import io.heliograph.command.Move;
import io.heliograph.command.SemiSync;
import io.heliograph.command.Watch;
import io.heliograph.kv.WriteSet;
import io.heliograph.net.HostPort;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotCodecTest {

    private static final long GROUP = 0x0123456789abcdefL;

    private final SnapshotCodec codec = new SnapshotCodec(Machine.CLUSTER);

    /** State of the golden file for version 1. Never change it. */
    private static Machine exampleOfVersion1() {
        Machine m = new Machine();
        m.register("orders", "db1:3306");
        m.register("größe", "[2001:db8::1]:3307");
        m.done(failover("orders", "db2:3306"));
        m.done(put("feature/x", "on"));
        m.done(submit(aliased("größe", "[2001:db8::1]:3307", "")));
        m.done(Machine.forget("größe"));
        return m;
    }

    /** State of the golden file for the current version. Never change it; add another one. */
    private static Machine example() {
        Machine m = exampleOfVersion9();
        m.done(new Command.RaiseLevel(7));
        HostPort server = HostPort.parse("db6:3306");
        m.done(new Command.Prefer("orders", List.of(server), true));
        m.done(new Command.Pause("orders", server, 99, 9));
        m.done(new Command.Pause("orders", null, 98, 9));
        m.done(new Command.Pause("", null, 97, 9));
        return m;
    }

    /** State of the golden file for version 9. Never change it. */
    private static Machine exampleOfVersion9() {
        Machine m = exampleOfVersion8();
        m.done(new Command.RaiseLevel(5));
        HostPort from = HostPort.parse("db5:3306");
        SemiSync semiSync = new SemiSync(List.of(HostPort.parse("db6:3306")), 1, 10_000);
        m.done(new Command.SetPolicy("orders", new FailoverPolicy(semiSync, List.of(from), 3)));
        Move move = new Move(
                0,
                Move.Kind.AUTOMATIC,
                from,
                from,
                Move.Phase.CLOSING,
                null,
                List.of(),
                semiSync,
                List.of(),
                List.of(new Move.Sample(1_700_000_000_000L, "0-1:1-9")),
                "db5 is off",
                "");
        m.done(new Command.BeginMove("orders", revision(m), move, 8));
        return m;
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

    /** State of the golden file for version 8. Never change it. */
    private static Machine exampleOfVersion8() {
        Machine m = exampleOfVersion7();
        m.done(new Command.RaiseLevel(4));
        m.done(new Command.CreateToken(
                new AccessToken("hook", "write", List.of("orders"), "sha256$c2FsdA$aGFzaA", "alice", 9, 99)));
        m.done(new Command.RecordNotified(7));
        m.done(new Command.RevokeToken("old", List.of("sha256$c2FsdA$b2xk")));
        return m;
    }

    /** State of the golden file for version 7. Never change it. */
    private static Machine exampleOfVersion7() {
        Machine m = exampleOfVersion6();
        m.done(new Command.RaiseLevel(3));
        KnownServer known = new KnownServer(HostPort.parse("db5:3306"), "1700000000", 12, 0, "0-1:1-9");
        m.done(new Command.SetKnown("orders", revision(m), List.of(known)));
        return m;
    }

    /** State of the golden file for version 6. Never change it. */
    private static Machine exampleOfVersion6() {
        Machine m = exampleOfVersion5();
        m.done(new Command.RaiseLevel(2));
        m.done(new Command.SetMasterOfGeneration(failover("orders", "db5:3306"), 7));
        List<HostPort> servers = List.of(HostPort.parse("db5:3306"), HostPort.parse("db6:3306"));
        m.done(new Command.WatchCluster("orders", Watch.Kind.MYSQL, servers));
        m.done(new Command.SetEligible("orders", revision(m), servers.subList(1, 2)));
        return m;
    }

    /** State of the golden file for version 5. Never change it. */
    private static Machine exampleOfVersion5() {
        Machine m = exampleOfVersion4();
        m.done(new Command.BeginGroup(1, GROUP));
        return m;
    }

    /** State of the golden files for versions 3 and 4. Never change it. */
    private static Machine exampleOfVersion4() {
        Machine m = exampleOfVersion2();
        m.done(new Command.Attributed("alice, token", failover("orders", "db4:3306")));
        return m;
    }

    /** State of the golden file for version 2. Never change it. */
    private static Machine exampleOfVersion2() {
        Machine m = exampleOfVersion1();
        m.register("billing", "db3:3306");
        m.done(new Command.DeleteEntry("feature/x"));
        m.done(new Command.DeleteCluster("billing"));
        return m;
    }

    private static byte[] exampleBytes() {
        return example().machine.snapshot();
    }

    @Test
    void when_a_state_is_encoded_then_it_has_the_golden_bytes() {
        assertThat(HexFormat.of().formatHex(exampleBytes()))
                .isEqualTo(HexFormat.of().formatHex(Golden.bytes("snapshot-v11")));
    }

    /** Members of the first release read it. */
    @Test
    void when_the_group_has_the_first_format_level_then_snapshots_have_version_5() {
        assertThat(HexFormat.of().formatHex(exampleOfVersion5().machine.snapshot()))
                .isEqualTo(HexFormat.of().formatHex(Golden.bytes("snapshot-v5")));
    }

    @Test
    void when_golden_bytes_are_decoded_then_the_state_is_unchanged() {
        ReplicatedState read = codec.decode(Golden.bytes("snapshot-v11"));
        assertSame(read, example(), 29);
        assertThat(read.pausedUntil()).isEqualTo(97);
        assertThat(read.clusters().get("orders").orElseThrow().isClosing()).isTrue();
        assertThat(read.notified()).isEqualTo(7);
        assertThat(read.group()).isEqualTo(GROUP);
        assertThat(read.level()).isEqualTo(7);
        assertThat(read.tokens()).isEqualTo(example().machine.state().tokens());
    }

    @Test
    void when_a_snapshot_of_version_9_is_decoded_then_nobody_wishes_anything() {
        assertSame(codec.decode(Golden.bytes("snapshot-v9")), exampleOfVersion9(), 24);
    }

    @Test
    void when_a_snapshot_of_version_8_is_decoded_then_no_master_moves() {
        assertSame(codec.decode(Golden.bytes("snapshot-v8")), exampleOfVersion8(), 21);
    }

    @Test
    void when_a_snapshot_of_version_7_is_decoded_then_there_are_no_tokens() {
        ReplicatedState read = codec.decode(Golden.bytes("snapshot-v7"));
        assertSame(read, exampleOfVersion7(), 17);
        assertThat(read.tokens()).isEqualTo(AccessTokens.NONE);
    }

    @Test
    void when_a_snapshot_of_version_6_is_decoded_then_nothing_is_known_of_the_servers() {
        assertSame(codec.decode(Golden.bytes("snapshot-v6")), exampleOfVersion6(), 15);
    }

    @Test
    void when_a_snapshot_of_version_5_is_decoded_then_the_group_has_the_first_format_level() {
        ReplicatedState read = codec.decode(Golden.bytes("snapshot-v5"));
        assertSame(read, exampleOfVersion5(), 11);
        assertThat(read.group()).isEqualTo(GROUP);
        assertThat(read.level()).isEqualTo(FormatLevel.FIRST);
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot-v3", "snapshot-v4"})
    void when_a_snapshot_of_version_3_or_4_is_decoded_then_the_group_has_no_number(String name) {
        ReplicatedState read = codec.decode(Golden.bytes(name));
        assertSame(read, exampleOfVersion4(), 10);
        assertThat(read.group()).isZero();
        assertThat(read.failovers().all()).extracting(Failover::by).containsExactly("", "alice, token");
        assertThat(read.isRestored()).isFalse();
    }

    @Test
    void when_a_snapshot_of_version_2_is_decoded_then_failovers_have_no_caller() {
        assertSame(codec.decode(Golden.bytes("snapshot-v2")), exampleOfVersion2(), 9);
    }

    @Test
    void when_a_snapshot_of_version_1_is_decoded_then_only_times_are_missing() {
        assertSame(codec.decode(Golden.bytes("snapshot-v1")), exampleOfVersion1(), 6);
    }

    private static void assertSame(ReplicatedState read, Machine machine, long lastIndex) {
        ReplicatedState expected = machine.machine.state();
        assertThat(read.epoch()).isEqualTo(1);
        assertThat(read.lastIndex()).isEqualTo(lastIndex);
        assertThat(read.desired().all())
                .usingElementComparator(Comparator.comparing(WriteSet::revision)
                        .thenComparing(WriteSet::action)
                        .thenComparing(set -> set.entries().toString()))
                .containsExactlyElementsOf(expected.desired().all());
        assertThat(read.clusters().all())
                .containsExactlyElementsOf(expected.clusters().all());
        assertThat(read.failovers().all()).isEqualTo(expected.failovers().all()).isNotEmpty();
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
        byte[] bytes = exampleBytes();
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
    void when_a_snapshot_belongs_to_another_cluster_then_the_error_names_both() {
        assertThatThrownBy(() -> new SnapshotCodec("other").decode(exampleBytes()))
                .isInstanceOf(SnapshotException.class)
                .hasMessage("the snapshot belongs to cluster 'test', not 'other'");
    }

    @Test
    void when_the_version_is_newer_then_the_error_says_so_even_without_a_valid_checksum() {
        byte[] bytes = exampleBytes();
        ByteBuffer.wrap(bytes).putInt(4, 99);
        assertThatThrownBy(() -> codec.decode(bytes))
                .isInstanceOf(SnapshotException.class)
                .hasMessageContaining("unknown snapshot format 99")
                .hasMessageContaining("run a newer version");
    }

    private void assertUndecodable(byte[] bytes) {
        assertThatThrownBy(() -> codec.decode(bytes))
                .isInstanceOf(SnapshotException.class)
                .satisfies(e -> assertThat(e.getMessage()).isNotEmpty().doesNotContain("\n"));
    }
}

package io.heliograph.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.kv.Entry;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class CommandCodecTest {

    private static final Set<Integer> WIRE_IDS =
            Arrays.stream(Command.Type.values()).map(Command.Type::wireId).collect(Collectors.toSet());

    @Test
    void when_a_command_type_is_added_then_it_needs_golden_bytes_and_a_generator() {
        Set<Class<?>> types = Set.of(Command.class.getPermittedSubclasses());
        assertThat(Commands.byType().keySet()).containsExactlyInAnyOrderElementsOf(classes(types));
        assertThat(Commands.examples().values().stream().map(Object::getClass).collect(Collectors.toSet()))
                .containsExactlyInAnyOrderElementsOf(types);
        assertThat(Commands.examples().values().stream().map(Command::type).distinct())
                .containsExactlyInAnyOrder(Command.Type.values());
    }

    private static List<Class<? extends Command>> classes(Set<Class<?>> types) {
        return types.stream()
                .<Class<? extends Command>>map(type -> type.asSubclass(Command.class))
                .toList();
    }

    @Test
    void when_wire_ids_are_compared_then_they_are_the_released_ones() {
        assertThat(Arrays.stream(Command.Type.values()).map(type -> type + "=" + type.wireId()))
                .containsExactly(
                        "BARRIER=1",
                        "SET_MASTER=2",
                        "SUBMIT_MASTERS=3",
                        "REMOVE_CLUSTER=4",
                        "PUT_ENTRY=5",
                        "RAISE_EPOCH=6",
                        "DELETE_ENTRY=7",
                        "DELETE_CLUSTER=8",
                        "ATTRIBUTED=9",
                        "SET_ALIAS=10",
                        "BEGIN_GROUP=12",
                        "RAISE_LEVEL=14",
                        "SET_DETECTED_MASTER=18",
                        "BLANK_MASTER=19",
                        "SET_KNOWN=20",
                        "CREATE_TOKEN=21",
                        "REVOKE_TOKEN=22",
                        "RECORD_NOTIFIED=24",
                        "BEGIN_REPARENT=25",
                        "PROMOTE_MASTER=26",
                        "PAUSE=30",
                        "ADD_CLUSTER=32",
                        "CONFIGURE_CLUSTER=33",
                        "ACKNOWLEDGE=34",
                        "ADVANCE_REPARENT=36",
                        "ABORT_REPARENT=37",
                        "KEEP_MASTER=45",
                        "DECLARE_CLUSTER=46",
                        "SET_ROLE_STATE=47",
                        "REJOIN=48",
                        "DECLARE_STOPPED=49",
                        "RELEASE_FAILOVERS=50",
                        "RECORD_LOSS=51",
                        "BEGIN_REBUILD=52",
                        "ABORT_REBUILD=53",
                        "BATCH=54");
    }

    static Stream<String> examples() {
        return Commands.examples().keySet().stream();
    }

    @ParameterizedTest
    @MethodSource("examples")
    void when_golden_bytes_are_decoded_then_the_command_is_unchanged(String name) {
        assertThat(CommandCodec.decode(Golden.bytes(name)))
                .isEqualTo(Commands.examples().get(name));
    }

    @ParameterizedTest
    @MethodSource("examples")
    void when_a_command_is_encoded_then_it_has_the_golden_bytes(String name) {
        byte[] bytes = CommandCodec.encode(Commands.examples().get(name));
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(HexFormat.of().formatHex(Golden.bytes(name)));
    }

    @Provide
    Arbitrary<Command> commands() {
        return Commands.any();
    }

    @Property(tries = 500)
    void when_a_command_is_encoded_and_decoded_then_it_is_equal(@ForAll("commands") Command command) {
        assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
    }

    @Property(tries = 100)
    void when_bytes_are_missing_then_decoding_fails(@ForAll("commands") Command command) {
        byte[] bytes = CommandCodec.encode(command);
        for (int length = 0; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> CommandCodec.decode(truncated)).isInstanceOf(UndecodableCommandException.class);
        }
    }

    @Property(tries = 200)
    void when_there_are_extra_bytes_then_decoding_fails(
            @ForAll("commands") Command command, @ForAll @Size(min = 1, max = 9) byte[] more) {
        byte[] bytes = CommandCodec.encode(command);
        byte[] longer = Arrays.copyOf(bytes, bytes.length + more.length);
        System.arraycopy(more, 0, longer, bytes.length, more.length);
        assertThatThrownBy(() -> CommandCodec.decode(longer))
                .isInstanceOf(UndecodableCommandException.class)
                .hasMessageContaining("extra bytes");
    }

    @Property(tries = 2000)
    void when_bytes_are_changed_then_decoding_gives_a_valid_command_or_fails(
            @ForAll("commands") Command command,
            @ForAll @Size(min = 1, max = 4) List<@IntRange(min = 0, max = 400) Integer> places,
            @ForAll byte change) {
        byte[] bytes = CommandCodec.encode(command);
        places.forEach(place -> bytes[place % bytes.length] ^= change);
        assertValidOrUndecodable(bytes);
    }

    @Test
    void when_attributed_commands_are_nested_deeply_then_decoding_fails() {
        byte[] bytes = new byte[300_002];
        bytes[0] = 1;
        for (int at = 1; at + 6 < bytes.length; at += 6) {
            bytes[at] = 9;
            bytes[at + 4] = 1;
            bytes[at + 5] = 'a';
        }
        assertThatThrownBy(() -> CommandCodec.decode(bytes)).isInstanceOf(UndecodableCommandException.class);
    }

    @Property(tries = 2000)
    void when_bytes_are_random_then_decoding_gives_a_valid_command_or_fails(
            @ForAll @Size(max = 60) byte[] random, @ForAll @IntRange(min = 0, max = 13) int type) {
        byte[] bytes = new byte[random.length + 2];
        System.arraycopy(random, 0, bytes, 2, random.length);
        bytes[0] = 1;
        bytes[1] = (byte) type;
        assertValidOrUndecodable(bytes);
        assertValidOrUndecodable(random);
    }

    private static void assertValidOrUndecodable(byte[] bytes) {
        try {
            Command command = CommandCodec.decode(bytes);
            assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
        } catch (UndecodableCommandException e) {
            assertThat(e).hasMessageMatching("(?s).+");
        }
    }

    @Test
    void when_the_version_is_unknown_then_the_error_names_it() {
        for (int version = 0; version <= 255; version++) {
            byte[] bytes = {(byte) version, 1};
            if (version == 1) {
                assertThat(CommandCodec.decode(bytes)).isEqualTo(new Command.Barrier());
            } else {
                assertThatThrownBy(() -> CommandCodec.decode(bytes))
                        .isInstanceOf(UndecodableCommandException.class)
                        .hasMessageContaining("unknown command format " + (bytes[0] & 0xff) + ",");
            }
        }
    }

    @Test
    void when_the_type_is_unknown_then_the_error_names_it() {
        for (int type = 0; type <= 255; type++) {
            byte[] bytes = {1, (byte) type};
            if (!WIRE_IDS.contains(type)) {
                assertThatThrownBy(() -> CommandCodec.decode(bytes))
                        .isInstanceOf(UndecodableCommandException.class)
                        .hasMessageContaining("unknown command type " + (bytes[1] & 0xff));
            }
        }
    }

    @Test
    void when_a_string_is_not_utf_8_then_decoding_fails() {
        byte[] bytes = HexFormat.of().parseHex("0104" + "00000002" + "c328");
        assertThatThrownBy(() -> CommandCodec.decode(bytes))
                .isInstanceOf(UndecodableCommandException.class)
                .hasMessageContaining("not UTF-8");
    }

    @Test
    void when_a_length_is_too_large_then_no_memory_is_allocated_for_it() {
        for (String length : List.of("7fffffff", "ffffffff", "80000000")) {
            byte[] string = HexFormat.of().parseHex("0104" + length + "61");
            byte[] list = HexFormat.of().parseHex("0103" + "0000000161" + length);
            assertThatThrownBy(() -> CommandCodec.decode(string)).isInstanceOf(UndecodableCommandException.class);
            assertThatThrownBy(() -> CommandCodec.decode(list))
                    .isInstanceOf(UndecodableCommandException.class)
                    .hasMessageContaining("masters in one command");
        }
    }

    @Test
    void when_a_command_has_the_maximum_size_then_it_can_be_decoded() {
        List<Command.AliasedMaster> masters = Stream.generate(() -> new Command.AliasedMaster("a", Commands.IPV4))
                .limit(Command.MAX_SUBMIT)
                .toList();
        Command submit = new SubmitMasters("p", masters, 0);
        Command put = new PutEntry(new Entry("k", "x".repeat(512 * 1024)));
        assertThat(CommandCodec.decode(CommandCodec.encode(submit))).isEqualTo(submit);
        assertThat(CommandCodec.decode(CommandCodec.encode(put))).isEqualTo(put);
    }
}

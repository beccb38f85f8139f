package io.heliograph.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.Step;
import io.heliograph.format.CommandsProto;
import io.heliograph.kv.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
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

    @Test
    void when_a_command_type_is_added_then_it_needs_an_example_and_a_generator() {
        Set<Class<?>> types = Set.of(Command.class.getPermittedSubclasses());
        assertThat(Commands.byType().keySet()).containsExactlyInAnyOrderElementsOf(classes(types));
        assertThat(Commands.examples().stream().map(Object::getClass).collect(Collectors.toSet()))
                .containsExactlyInAnyOrderElementsOf(types);
        assertThat(Commands.examples().stream().map(Command::type).distinct())
                .containsExactlyInAnyOrder(Command.Type.values());
    }

    private static List<Class<? extends Command>> classes(Set<Class<?>> types) {
        return types.stream()
                .<Class<? extends Command>>map(type -> type.asSubclass(Command.class))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("io.heliograph.command.Commands#examples")
    void when_an_example_is_encoded_and_decoded_then_it_is_equal(Command command) {
        assertThat(CommandCodec.decode(CommandCodec.encode(command))).isEqualTo(command);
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
        CommandsProto.Command nested = CommandsProto.Command.getDefaultInstance();
        for (int depth = 0; depth < 300; depth++) {
            nested = CommandsProto.Command.newBuilder()
                    .setAttributed(
                            CommandsProto.Attributed.newBuilder().setBy("a").setCommand(nested))
                    .build();
        }
        byte[] bytes = nested.toByteArray();
        assertThatThrownBy(() -> CommandCodec.decode(bytes)).isInstanceOf(UndecodableCommandException.class);
    }

    @Property(tries = 2000)
    void when_bytes_are_random_then_decoding_gives_a_valid_command_or_fails(
            @ForAll @Size(max = 60) byte[] random, @ForAll @IntRange(min = 1, max = 15) int type) {
        byte[] bytes = new byte[random.length + 2];
        System.arraycopy(random, 0, bytes, 2, random.length);
        bytes[0] = (byte) (type << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
        bytes[1] = (byte) random.length;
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

    @ParameterizedTest
    @MethodSource("io.heliograph.command.Commands#examples")
    void when_any_part_of_a_command_is_from_a_newer_version_then_none_of_it_is_decoded(Command command) {
        assertThat(newerVariants(CommandCodec.toMessage(command)))
                .hasSizeGreaterThan(1)
                .allSatisfy(newer -> assertThatThrownBy(() -> CommandCodec.decode(newer.toByteArray()))
                        .isInstanceOf(UndecodableCommandException.class)
                        .hasMessageMatching("unknown (field|value) 999 of \\w+; run a newer version of heliograph"));
    }

    /** Copies of the message, each with one unknown field or enum value, at every place where there can be one. */
    private static List<Message> newerVariants(Message message) {
        List<Message> variants = new ArrayList<>();
        if (!message.getDescriptorForType().getOptions().getMapEntry()) {
            variants.add(message.toBuilder()
                    .setUnknownFields(UnknownFieldSet.newBuilder()
                            .mergeVarintField(999, 1)
                            .build())
                    .build());
        }
        message.getAllFields().forEach((field, value) -> {
            Object first = field.isRepeated() ? message.getRepeatedField(field, 0) : value;
            List<?> replacements = switch (field.getJavaType()) {
                case MESSAGE -> newerVariants((Message) first);
                case ENUM -> List.of(field.getEnumType().findValueByNumberCreatingIfUnknown(999));
                default -> List.of();
            };
            replacements.forEach(each -> variants.add(message.toBuilder()
                    .setField(field, field.isRepeated() ? List.of(each) : each)
                    .build()));
        });
        return variants;
    }

    @Test
    void when_a_field_or_an_enum_value_is_new_then_only_the_commands_that_use_it_need_its_level() {
        FormatLevel.Support next = new FormatLevel.Support(
                3, Map.of("heliograph.log.Pause.reason", 2, "heliograph.log.StepType.STEP_TYPE_SAVED", 3));
        Function<Step.Type, Command> batchWith = type -> new Command.Batch(List.of(new Command.AdvanceReparent(
                "orders", 1, Reparent.Phase.DONE, Reparent.Progress.NONE, List.of(new Step(1, type, "")))));

        assertThat(next.levelOf(new Command.Pause("", null, 2, 1, ""))).isEqualTo(1);
        assertThat(next.levelOf(new Command.Attributed("alice", new Command.Pause("", null, 2, 1, "upgrade"))))
                .isEqualTo(2);
        assertThat(next.levelOf(batchWith.apply(Step.Type.HOOK))).isEqualTo(1);
        assertThat(next.levelOf(batchWith.apply(Step.Type.SAVED))).isEqualTo(3);
    }

    @Test
    void when_a_string_is_not_utf_8_then_decoding_fails() {
        byte[] bytes = CommandCodec.encode(new Command.RemoveCluster("ab"));
        bytes[bytes.length - 2] = (byte) 0xc3;
        assertThatThrownBy(() -> CommandCodec.decode(bytes))
                .isInstanceOf(UndecodableCommandException.class)
                .hasMessageContaining("invalid UTF-8");
    }

    @Test
    void when_a_length_is_too_large_then_no_memory_is_allocated_for_it() {
        for (String length : List.of("ffffffff07", "ffffffff0f", "8080808008")) {
            byte[] bytes =
                    HexFormat.of().parseHex("1207" + "0a" + length + "61"); // the caller of an attributed command
            assertThatThrownBy(() -> CommandCodec.decode(bytes))
                    .isInstanceOf(UndecodableCommandException.class)
                    .hasMessageContaining("a format that this version cannot read");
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

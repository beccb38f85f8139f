package io.heliograph.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import io.heliograph.command.FormatLevel;
import io.heliograph.format.CommandsProto;
import io.heliograph.format.ModelProto;
import io.heliograph.format.ResultsProto;
import io.heliograph.format.SnapshotProto;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** Compares the {@code .proto} files with the list of all fields and enum values that earlier builds have had. */
class SchemaCompatibilityTest {

    private static final Path RECORDED = Path.of("src", "test", "resources", "golden", "schema.txt");
    private static final String GUIDE = " See docs/design/development.md#change-a-format.";

    /** A field of a message, or a value of an enum. */
    private record Member(GenericDescriptor owner, GenericDescriptor self, int number, String type) {

        int level() {
            return FormatLevel.SUPPORTED.levelOfName(self.getFullName());
        }

        @Override
        public String toString() {
            return self.getFullName() + " = " + number + type
                    + (level() > FormatLevel.FIRST ? ", level " + level() : "");
        }
    }

    @Test
    void when_a_member_is_recorded_then_it_keeps_its_number_type_and_level() throws IOException {
        List<String> changed = new ArrayList<>(Files.readAllLines(RECORDED));
        changed.removeAll(members().stream().map(Member::toString).toList());

        assertThat(changed)
                .as(
                        "Earlier builds rely on these. Restore them, and add new members instead. If only a name has changed, correct it in "
                                + RECORDED + "." + GUIDE)
                .isEmpty();
    }

    @Test
    void when_a_member_is_new_then_it_has_a_format_level_and_is_recorded() throws IOException {
        List<String> recorded = Files.readAllLines(RECORDED);
        List<Member> added = members().stream()
                .filter(member -> !recorded.contains(member.toString()))
                .toList();
        // a new message or enum is reached only through a new field
        List<Member> inOldTypes = added.stream()
                .filter(member -> recorded.stream()
                        .anyMatch(line -> line.startsWith(member.owner.getFullName() + ".")
                                || line.endsWith(member.owner.getFullName())))
                .toList();

        assertThat(inOldTypes)
                .filteredOn(member -> member.self instanceof FieldDescriptor field && hasNoDefault(field))
                .as("Earlier builds do not write these. Make them optional." + GUIDE)
                .isEmpty();
        assertThat(inOldTypes)
                .filteredOn(member -> member.self.getFile() != QueriesProto.getDescriptor()
                        && (member.level() <= FormatLevel.RELEASED
                                || member.level() != FormatLevel.SUPPORTED.highest()))
                .as("Earlier builds stop at these. Give them the next level in FormatLevel.SUPPORTED." + GUIDE)
                .isEmpty();
        if (Boolean.getBoolean("heliograph.write-formats")) {
            Files.write(RECORDED, added.stream().map(Member::toString).toList(), StandardOpenOption.APPEND);
        } else {
            assertThat(added)
                    .as("Record these with -Dheliograph.write-formats=true." + GUIDE)
                    .isEmpty();
        }
    }

    private static boolean hasNoDefault(FieldDescriptor field) {
        return !field.isRepeated()
                && field.getContainingOneof() == null
                && (field.getType() == FieldDescriptor.Type.MESSAGE || field.getType() == FieldDescriptor.Type.ENUM);
    }

    private static List<Member> members() {
        List<Member> members = new ArrayList<>();
        for (FileDescriptor file : List.of(
                ModelProto.getDescriptor(),
                CommandsProto.getDescriptor(),
                ResultsProto.getDescriptor(),
                SnapshotProto.getDescriptor(),
                QueriesProto.getDescriptor())) {
            file.getMessageTypes().forEach(message -> addFields(message, members));
            file.getEnumTypes().forEach(type -> addValues(type, members));
        }
        return members;
    }

    private static void addFields(Descriptor message, List<Member> members) {
        for (FieldDescriptor field : message.getFields()) {
            String label = field.isRepeated() ? "repeated " : field.getContainingOneof() == null ? "" : "optional ";
            String type = switch (field.getType()) {
                case MESSAGE -> field.getMessageType().getFullName();
                case ENUM -> field.getEnumType().getFullName();
                default -> field.getType().name().toLowerCase(Locale.ROOT);
            };
            members.add(new Member(message, field, field.getNumber(), ": " + label + type));
        }
        message.getNestedTypes().forEach(nested -> addFields(nested, members));
        message.getEnumTypes().forEach(type -> addValues(type, members));
    }

    private static void addValues(EnumDescriptor type, List<Member> members) {
        type.getValues().forEach(value -> members.add(new Member(type, value, value.getNumber(), "")));
    }
}

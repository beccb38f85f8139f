package io.heliograph.daemon.node;

import io.heliograph.command.Command;
import io.heliograph.command.CommandCodec;
import io.heliograph.command.UndecodableCommandException;
import io.heliograph.net.HostPort;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A command in the Raft log, as a restore shows it to the operator.
 *
 * @param index index of its entry; the commands of a batch share one
 * @param summary its type and subject, such as {@code set-master orders db2:3306}
 */
public record LoggedChange(long index, String summary) {

    /** The fields that name a command's subject. Others can hold secrets, such as a reason or the value of a key. */
    private static final Set<String> SUBJECT = Set.of(
            "address", "alias", "aliases", "command", "entry", "from", "key", "master", "masters", "name", "node",
            "server", "to", "token");

    /** Returns the changes in an entry, and none for a barrier. The bytes need not be a valid command. */
    static List<LoggedChange> of(long index, byte[] entry) {
        Command decoded;
        try {
            decoded = CommandCodec.decode(entry);
        } catch (UndecodableCommandException e) {
            return List.of(new LoggedChange(index, "unreadable command of " + entry.length + " bytes"));
        }
        return (decoded instanceof Command.Batch batch ? batch.commands().stream() : Stream.of(decoded))
                .map(each -> each instanceof Command.Attributed attributed ? attributed.command() : each)
                .filter(each -> each.type() != Command.Type.BARRIER)
                .map(each -> new LoggedChange(index, summarize(each)))
                .toList();
    }

    private static String summarize(Command command) {
        String type = command.type().name().toLowerCase(Locale.ROOT).replace('_', '-');
        return Stream.concat(Stream.of(type), subject(command)).collect(Collectors.joining(" "));
    }

    private static Stream<String> subject(@Nullable Object value) {
        if (value instanceof List<?> list) {
            return list.stream().flatMap(LoggedChange::subject);
        }
        if (value instanceof Record fields && !(value instanceof HostPort)) {
            return Stream.of(fields.getClass().getRecordComponents())
                    .filter(field -> SUBJECT.contains(field.getName()))
                    .flatMap(field -> subject(read(fields, field)));
        }
        return Stream.ofNullable(value).map(String::valueOf).filter(text -> !text.isEmpty());
    }

    private static @Nullable Object read(Record fields, RecordComponent field) {
        try {
            return field.getAccessor().invoke(fields);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(field + " is not public", e);
        }
    }
}

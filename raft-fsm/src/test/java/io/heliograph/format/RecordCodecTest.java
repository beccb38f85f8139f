package io.heliograph.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.command.failover.AddressRange;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.net.HostPort;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordCodecTest {

    private record Placement(
            Map<String, String> dataCentres,
            List<String> preferred,
            boolean isSameDcOnly,
            List<AddressRange> admitted,
            List<String> binlogClients) {}

    private static final RecordCodec<Placement> PLACEMENT =
            RecordCodec.exact(Placement.class, ModelProto.Placement.getDefaultInstance());

    private static <T> String canonical(RecordCodec<T> codec, T value) {
        return HexFormat.of().formatHex(codec.encode(value));
    }

    @Test
    void when_a_map_has_any_order_then_the_canonical_form_is_the_documented_one() {
        for (List<String> keys : List.of(List.of("a", "b"), List.of("b", "a"))) {
            Map<String, String> map = new LinkedHashMap<>();
            keys.forEach(key -> map.put(key, "x"));

            assertThat(canonical(PLACEMENT, new Placement(map, List.of("b", "a"), true, List.of(), List.of())))
                    .isEqualTo("0a060a0161120178" + "0a060a0162120178" + "120162" + "120161" + "1801");
        }
    }

    @Test
    void when_fields_are_added_then_old_bytes_decode_and_keep_their_hash_until_a_field_is_used() {
        record Before(String alias) {}
        record After(String alias, @Nullable HostPort server, long until, long decidedAt, String reason) {}
        RecordCodec<Before> before = RecordCodec.exact(Before.class, CommandsProto.RemoveCluster.getDefaultInstance());
        RecordCodec<After> after = RecordCodec.exact(After.class, CommandsProto.Pause.getDefaultInstance());
        Before old = new Before("orders");
        After unused = new After("orders", null, 0, 0, "");
        After used = new After("orders", null, 1, 0, "");

        assertThat(after.decode(before.encode(old))).isEqualTo(unused);
        assertThat(before.decode(after.encode(unused))).isEqualTo(old);
        assertThat(canonical(before, old)).isEqualTo(canonical(after, unused)).isNotEqualTo(canonical(after, used));
        assertThatThrownBy(() -> before.decode(after.encode(used))).hasMessage("unknown field 3 of RemoveCluster");
    }

    @Test
    void when_only_the_record_has_changed_then_there_is_no_codec() {
        record Renamed(
                String gtids,
                long count,
                boolean isPrecise,
                LossFinding finding,
                String saved,
                long measuredAt,
                long unconfirmed) {}
        record Narrowed(
                String gtids,
                int count,
                boolean isExact,
                LossFinding finding,
                String saved,
                long measuredAt,
                long unconfirmed) {}
        record MadeNullable(
                @Nullable String gtids,
                long count,
                boolean isExact,
                LossFinding finding,
                String saved,
                long measuredAt,
                long unconfirmed) {}

        Map.of(
                        Renamed.class,
                        "only one side has isExact, isPrecise",
                        Narrowed.class,
                        "the types differ",
                        MadeNullable.class,
                        "@Nullable and optional go together")
                .forEach((type, cause) -> assertThatThrownBy(
                                () -> RecordCodec.exact(type, ModelProto.MeasuredLoss.getDefaultInstance()))
                        .hasMessageContainingAll(cause, "docs/design/development.md"));
    }
}

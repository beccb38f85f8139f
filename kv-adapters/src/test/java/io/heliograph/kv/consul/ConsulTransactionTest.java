package io.heliograph.kv.consul;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.consul.ConsulTransaction.PendingWrite;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class ConsulTransactionTest {

    private static final String OWNER_CHECK = ConsulTransaction.checkIndex("heliograph/owner", Long.MAX_VALUE);

    @Property(tries = 200)
    void when_writes_are_packed_then_limits_hold_and_the_order_stays(
            @ForAll @Size(max = 40) List<@IntRange(min = 1, max = 62) Integer> sizes,
            @ForAll @IntRange(max = 30_000) int valueLength) {
        List<PendingWrite> pending = new ArrayList<>();
        for (int i = 0; i < sizes.size(); i++) {
            pending.add(PendingWrite.of(set("h" + i, sizes.get(i), valueLength / sizes.get(i)), i, 0, List.of()));
        }

        List<ConsulTransaction> packed = ConsulTransaction.pack(pending);

        assertThat(packed.stream().flatMap(t -> t.writes().stream())).isEqualTo(pending);
        for (int i = 0; i < packed.size(); i++) {
            ConsulTransaction transaction = packed.get(i);
            int operations =
                    transaction.writes().stream().mapToInt(PendingWrite::size).sum();
            assertThat(transaction.writes()).isNotEmpty();
            // one write set of plain entries, without a service, may also use the operation for the services' node
            assertThat(operations)
                    .isLessThanOrEqualTo(ConsulTransaction.MAX_OPERATIONS
                            + (transaction.writes().size() == 1 ? 1 : 0));
            assertThat(transaction.json(OWNER_CHECK).length()).isLessThanOrEqualTo(ConsulTransaction.MAX_BYTES);
            if (i > 0) {
                ConsulTransaction before = packed.get(i - 1);
                PendingWrite first = transaction.writes().get(0);
                int withFirst =
                        before.writes().stream().mapToInt(PendingWrite::size).sum() + first.size();
                int bytes = before.json("").length()
                        + ConsulTransaction.OVERHEAD_BYTES
                        + first.operations().length()
                        + 1;
                assertThat(withFirst > ConsulTransaction.MAX_OPERATIONS || bytes > ConsulTransaction.MAX_BYTES)
                        .isTrue();
            }
        }
    }

    @Property
    void when_a_key_has_any_characters_then_its_operation_is_json_in_ascii(@ForAll String key) throws IOException {
        String operation = ConsulTransaction.get(key + "\"\\\n\u00fc");

        assertThat(operation).isASCII();
        assertThat(new ObjectMapper().readTree(operation).at("/KV/Key").asText())
                .isEqualTo(key + "\"\\\n\u00fc");
    }

    private static WriteSet set(String head, int size, int valueLength) {
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            entries.add(new Entry(i == 0 ? head : head + "/" + i, "x".repeat(valueLength)));
        }
        return new WriteSet(new Revision(1), entries);
    }
}

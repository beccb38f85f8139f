package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.fakes.FakeStore;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DriftScanTest {

    private static final Revision REVISION = Revision.of(1, 7);

    private final FakeStore store = new FakeStore();

    private static WriteSet set(String... keys) {
        List<Entry> entries = new ArrayList<>();
        for (String key : keys) {
            entries.add(new Entry(key, "value"));
        }
        return new WriteSet(REVISION, entries);
    }

    @Test
    void when_keys_share_a_path_then_only_that_path_is_read() {
        assertThat(DriftScan.prefixes(List.of(set("m/a/x", "m/a/x/port"), set("m/a/y"))))
                .containsExactly("m/a");
        assertThat(DriftScan.prefixes(List.of(set("m/ab"), set("m/ac")))).containsExactly("m");
        assertThat(DriftScan.prefixes(List.of(set("m"), set("m/a")))).containsExactly("m");
        assertThat(DriftScan.prefixes(List.of(set("m/a"), set("m/a/b")))).containsExactly("m/a");
        assertThat(DriftScan.prefixes(List.of(set("k"), set("kk"), set("t/a")))).containsExactly("k", "kk", "t/a");
    }

    @Test
    void when_keys_are_in_many_trees_then_the_whole_store_is_read_at_once() {
        List<WriteSet> many = new ArrayList<>();
        for (int i = 0; i < 65; i++) {
            many.add(set("k" + i));
        }
        assertThat(DriftScan.prefixes(many)).containsExactly("");
        assertThat(DriftScan.prefixes(many.subList(0, 64))).hasSize(64);
    }

    @Test
    void when_the_store_is_unchanged_then_there_is_no_drift() throws StoreException {
        WriteSet set = set("m/a", "m/a/port");
        store.write(set);

        assertThat(DriftScan.find(store, List.of(set))).isEmpty();
    }

    @Test
    void when_keys_differ_then_the_description_names_them_without_values() throws StoreException {
        WriteSet changed = set("m/a", "m/a/port");
        WriteSet deleted = set("m/b");
        WriteSet gone = set("x");
        WriteSet older = new WriteSet(Revision.of(1, 9), List.of(new Entry("m/c", "value")));
        store.write(changed);
        store.write(deleted);
        store.write(set("m/c"));
        store.changeManually("m/a/port", "hunter2");
        store.changeManually("m/b", null);

        Map<String, String> found = new HashMap<>();
        DriftScan.find(store, List.of(changed, deleted, gone, older))
                .forEach((head, drift) -> found.put(head, drift.description()));
        assertThat(found)
                .containsEntry("m/a", "m/a/port has another value")
                .containsEntry("m/b", "m/b is missing")
                .containsEntry("x", "x is missing")
                .containsEntry("m/c", "m/c has revision " + REVISION)
                .hasSize(4);
    }
}

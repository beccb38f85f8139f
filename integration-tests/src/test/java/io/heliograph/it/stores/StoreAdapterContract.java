package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.single;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.kv.Entry;
import io.heliograph.kv.Limits;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.StoredEntry;
import io.heliograph.kv.WriteSet;
import io.heliograph.testing.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests for all adapters. The tests share one store; each has its own keys. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StoreAdapterContract {

    /** Timeout of adapters whose store works, on a machine that may be busy. */
    static final Duration LONG_TIMEOUT = Patience.seconds(20);

    static final StoreResult DELIVERED = new StoreResult.Delivered();
    static final StoreResult CURRENT = new StoreResult.AlreadyCurrent();

    /** The owner in all tests. */
    static final Owner OWNER = new Owner("orders");

    /** Rounds of concurrent writes and deletions. */
    private static final int ROUNDS = 60;

    private static final AtomicInteger TESTS = new AtomicInteger();

    private final List<StoreAdapter> opened = new ArrayList<>();
    private String tree = "";
    private StoreAdapter store = new ClosedStore();

    /** Opens another adapter for the store that the class started. */
    abstract StoreAdapter open(Owner owner, Duration timeout);

    /** Writes a key without a revision, as with the store's own tools. */
    abstract void writeManually(String key, String value) throws Exception;

    /** Whether {@link StoreAdapter#read} is atomic. */
    abstract boolean readsAtomically();

    @BeforeEach
    void openStore() {
        tree = "mysql/test" + TESTS.incrementAndGet();
        store = another();
    }

    @AfterEach
    void closeStores() {
        opened.forEach(StoreAdapter::close);
        opened.clear();
    }

    /** Prefix of this test's keys. */
    final String tree() {
        return tree;
    }

    final StoreAdapter store() {
        return store;
    }

    /** Another adapter, closed after the test. */
    final StoreAdapter another() {
        return another(LONG_TIMEOUT);
    }

    final StoreAdapter another(Duration timeout) {
        StoreAdapter adapter = open(OWNER, timeout);
        opened.add(adapter);
        return adapter;
    }

    final StoreResult deliver(WriteSet set) {
        return store.deliver(List.of(set)).get(0);
    }

    final void assertHolds(WriteSet set) throws StoreException {
        assertThat(byKey(store.read(set.head()))).isEqualTo(stored(set));
    }

    @Test
    void when_a_write_set_is_new_then_it_is_delivered() throws StoreException {
        WriteSet set = cluster(tree + "/a", 7);

        assertThat(deliver(set)).isEqualTo(DELIVERED);

        assertHolds(set);
    }

    @Test
    void when_the_same_revision_is_delivered_again_then_the_store_is_already_current() throws StoreException {
        WriteSet set = cluster(tree + "/a", 7);
        deliver(set);

        assertThat(deliver(set)).isEqualTo(CURRENT);
        assertThat(another().deliver(List.of(set))).containsExactly(CURRENT);

        assertHolds(set);
    }

    @Test
    void when_an_older_revision_is_delivered_then_it_is_fenced_and_nothing_changes() throws StoreException {
        WriteSet newer = cluster(tree + "/a", 8);
        deliver(newer);

        assertThat(deliver(cluster(tree + "/a", 7))).isEqualTo(new StoreResult.Fenced(new Revision(8)));

        assertHolds(newer);
    }

    @Test
    void when_a_newer_revision_is_delivered_then_all_keys_change() throws StoreException {
        deliver(cluster(tree + "/a", 7));
        WriteSet newer = cluster(tree + "/a", Revision.of(3, 1).value());

        assertThat(deliver(newer)).isEqualTo(DELIVERED);

        assertHolds(newer);
    }

    @Test
    void when_keys_were_created_manually_then_they_are_overwritten() throws Exception {
        WriteSet set = cluster(tree + "/a", 7);
        writeManually(set.head(), "manual:1");
        writeManually(set.head() + "/port", "1");
        assertThat(store.read(set.head()))
                .containsExactly(
                        new StoredEntry(set.head(), "manual:1", Revision.NONE),
                        new StoredEntry(set.head() + "/port", "1", Revision.NONE));

        assertThat(deliver(set)).isEqualTo(DELIVERED);

        assertHolds(set);
    }

    @Test
    void when_a_key_is_changed_manually_then_a_repair_reverts_it() throws Exception {
        WriteSet set = cluster(tree + "/a", 7);
        assertThat(deliver(set)).isEqualTo(DELIVERED);
        writeManually(set.head() + "/port", "1");

        assertThat(deliver(set)).isEqualTo(CURRENT);
        assertThat(store.read(set.head() + "/port"))
                .extracting(StoredEntry::value)
                .containsExactly("1");
        assertThat(store.repair(List.of(set))).containsExactly(DELIVERED);

        assertHolds(set);
    }

    @Test
    void when_a_repair_has_an_older_revision_then_it_is_fenced() throws Exception {
        WriteSet newer = cluster(tree + "/a", 9);
        assertThat(deliver(newer)).isEqualTo(DELIVERED);

        assertThat(store.repair(List.of(cluster(tree + "/a", 7))))
                .containsExactly(new StoreResult.Fenced(newer.revision()));

        assertHolds(newer);
    }

    @Test
    void when_a_batch_is_large_then_every_write_set_is_delivered() throws StoreException {
        List<WriteSet> batch = batch(200, 7);

        assertThat(store.deliver(batch)).hasSize(200).containsOnly(DELIVERED);
        assertThat(store.deliver(batch)).hasSize(200).containsOnly(CURRENT);
        assertThat(store.deliver(batch(200, 9))).hasSize(200).containsOnly(DELIVERED);

        assertThat(store.read(tree))
                .hasSize(1000)
                .allMatch(entry -> entry.revision().equals(new Revision(9)));
    }

    @Test
    void when_a_batch_is_mixed_then_each_write_set_has_its_own_result() throws StoreException {
        List<WriteSet> present = batch(60, 7);
        assertThat(store.deliver(present)).containsOnly(DELIVERED);

        List<WriteSet> mixed = new ArrayList<>();
        List<StoreResult> expected = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            mixed.add(cluster(present.get(i).head(), 6 + i % 3));
            expected.add(List.of(new StoreResult.Fenced(new Revision(7)), CURRENT, DELIVERED)
                    .get(i % 3));
        }
        assertThat(store.deliver(mixed)).isEqualTo(expected);

        for (int i = 0; i < 60; i++) {
            assertHolds(i % 3 == 2 ? mixed.get(i) : present.get(i));
        }
    }

    @Test
    void when_values_are_unusual_then_they_are_stored_unchanged() throws StoreException {
        List<WriteSet> sets = List.of(
                single(tree + "/empty", "", 1),
                single(tree + "/lines", "one\n\ttwo \u00e9 \u4e2d \ud83d\ude80 '\"\\", 1),
                single(tree + "/space", "  kept  ", 1),
                single(tree + "/large", "x".repeat(512 * 1024), 1));

        assertThat(store.deliver(sets)).containsOnly(DELIVERED);

        for (WriteSet set : sets) {
            assertHolds(set);
        }
    }

    @Test
    void when_keys_are_similar_then_each_is_a_separate_key() throws StoreException {
        List<WriteSet> sets = List.of(
                single(tree + "/Case", "1", 1),
                single(tree + "/case", "2", 1),
                single(tree + "/\u00fcber", "3", 1),
                single(tree + "/uber", "4", 1),
                single(tree + "/-._:@+=~,", "5", 1),
                single(tree + "/" + "k".repeat(500 - tree.length()), "6", 1));

        assertThat(store.deliver(sets)).containsOnly(DELIVERED);
        assertThat(store.deliver(sets)).containsOnly(CURRENT);

        assertThat(store.read(tree)).hasSize(sets.size());
        for (WriteSet set : sets) {
            assertHolds(set);
        }
    }

    @Test
    void when_a_prefix_is_read_then_only_whole_path_segments_match() throws StoreException {
        store.deliver(List.of(
                single(tree + "/a_b", "1", 1),
                single(tree + "/a_b/c", "2", 1),
                single(tree + "/a_bc", "3", 1),
                single(tree + "/axb/c", "4", 1),
                single(tree + "/A_B/c", "5", 1)));

        assertThat(store.read(tree + "/a_b"))
                .extracting(StoredEntry::key)
                .containsExactly(tree + "/a_b", tree + "/a_b/c");
        assertThat(store.read("")).extracting(StoredEntry::key).contains(tree + "/a_b", tree + "/A_B/c");
        assertThat(store.read(tree + "/nothing")).isEmpty();
    }

    @Test
    void when_keys_are_read_then_the_existing_ones_are_returned_with_their_revisions() throws StoreException {
        List<WriteSet> sets = batch(300, 7);
        assertThat(store.deliver(sets)).containsOnly(DELIVERED);
        List<String> keys = new ArrayList<>(List.of(tree, tree + "/cluster1/nothing", tree + "/nothing"));
        sets.forEach(set -> keys.addAll(set.keys()));
        List<StoredEntry> expected = new ArrayList<>();
        sets.forEach(set -> set.entries()
                .forEach(entry -> expected.add(new StoredEntry(entry.key(), entry.value(), set.revision()))));

        assertThat(store.readKeys(keys)).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(store.readKeys(List.of())).isEmpty();
    }

    @Test
    void when_one_write_set_is_rejected_then_the_others_are_delivered() throws StoreException {
        String large = "x".repeat(400 * 1024);
        WriteSet rejected = new WriteSet(
                new Revision(5),
                List.of(
                        new Entry(tree + "/bad", large),
                        new Entry(tree + "/bad/2", large),
                        new Entry(tree + "/bad/3", large)));
        List<StoreResult.Type> results =
                deliverWhenReachable(List.of(cluster(tree + "/a", 5), rejected, cluster(tree + "/b", 5)));

        assertThat(results.get(0)).isIn(HELD);
        assertThat(results.get(1)).isIn(StoreResult.Type.REJECTED, HELD.get(0), HELD.get(1));
        assertThat(results.get(2)).isIn(HELD);
        assertThat(store.read(tree + "/bad")).hasSize(HELD.contains(results.get(1)) ? 3 : 0);
        assertThat(store.read(tree + "/a")).hasSize(5);
        assertThat(store.read(tree + "/b")).hasSize(5);
    }

    private static final List<StoreResult.Type> HELD =
            List.of(StoreResult.Type.DELIVERED, StoreResult.Type.ALREADY_CURRENT);

    /** Retries like the daemon: some servers close the connection when a request is too large. */
    private List<StoreResult.Type> deliverWhenReachable(List<WriteSet> batch) {
        List<StoreResult.Type> types = new ArrayList<>();
        await().atMost(Patience.seconds(30)).until(() -> {
            types.clear();
            store.deliver(batch).forEach(result -> types.add(result.type()));
            return !types.contains(StoreResult.Type.UNAVAILABLE) && !types.contains(StoreResult.Type.INDETERMINATE);
        });
        return types;
    }

    @Test
    void when_keys_are_deleted_then_older_revisions_are_fenced() throws StoreException {
        String head = tree + "/a";
        deliver(cluster(head, 7));

        assertThat(deliver(deletion(head, 9))).isEqualTo(DELIVERED);

        assertThat(store.read(tree)).isEmpty();
        assertThat(deliver(deletion(head, 9))).isEqualTo(CURRENT);
        assertThat(another().deliver(List.of(cluster(head, 8)))).containsExactly(fencedBy(9));
        assertThat(another().deliver(List.of(deletion(head, 8)))).containsExactly(fencedBy(9));
        assertThat(store.read(tree)).isEmpty();
    }

    @Test
    void when_the_newest_write_is_a_deletion_then_it_is_the_highest_fence() throws StoreException {
        long epoch = 1L << 41;
        deliver(cluster(tree + "/a", epoch));
        deliver(deletion(tree + "/a", 3 * epoch + 5));
        deliver(deletion(tree + "/b/c", 2 * epoch));

        assertThat(store.highestFence()).isEqualTo(new Revision(3 * epoch + 5));
    }

    @Test
    void when_deleted_keys_are_written_again_then_they_exist() throws StoreException {
        String head = tree + "/a";
        deliver(cluster(head, 7));
        deliver(deletion(head, 9));

        assertThat(deliver(cluster(head, 10))).isEqualTo(DELIVERED);

        assertHolds(cluster(head, 10));
        assertThat(deliver(deletion(head, 9))).isEqualTo(fencedBy(10));
        assertThat(deliver(cluster(head, 11))).isEqualTo(DELIVERED);
        assertThat(deliver(deletion(head, 12))).isEqualTo(DELIVERED);
        assertThat(store.read(tree)).isEmpty();
    }

    @Test
    void when_a_deleted_head_is_created_manually_then_the_deletion_still_fences_older_revisions() throws Exception {
        String head = tree + "/a";
        deliver(cluster(head, 7));
        deliver(deletion(head, 9));
        writeManually(head, "by hand");

        assertThat(deliver(cluster(head, 8))).isEqualTo(fencedBy(9));
        assertThat(deliver(deletion(head, 8))).isEqualTo(fencedBy(9));
        assertThat(store.read(head)).extracting(StoredEntry::value).containsExactly("by hand");

        assertThat(deliver(cluster(head, 10))).isEqualTo(DELIVERED);
        assertHolds(cluster(head, 10));
        assertThat(deliver(cluster(head, 9))).isEqualTo(fencedBy(10));
        assertThat(deliver(deletion(head, 11))).isEqualTo(DELIVERED);
        assertThat(deliver(cluster(head, 10))).isEqualTo(fencedBy(11));
    }

    @Test
    void when_keys_that_never_existed_are_deleted_then_older_revisions_are_fenced() throws StoreException {
        String head = tree + "/a";

        assertThat(deliver(deletion(head, 9))).isEqualTo(DELIVERED);

        assertThat(deliver(cluster(head, 8))).isEqualTo(fencedBy(9));
        assertThat(store.read(tree)).isEmpty();
    }

    @Test
    void when_a_batch_writes_and_deletes_then_each_has_its_own_result() throws StoreException {
        String head = tree + "/c";
        List<WriteSet> first = new ArrayList<>();
        List<WriteSet> second = new ArrayList<>();
        List<StoreResult> expected = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            first.add(cluster(head + i, 7));
            second.add(
                    switch (i % 4) {
                        case 0 -> deletion(head + i, 8);
                        case 1 -> cluster(head + i, 8);
                        case 2 -> deletion(head + i, 6);
                        default -> cluster(head + i, 6);
                    });
            expected.add(i % 4 < 2 ? DELIVERED : fencedBy(7));
        }
        assertThat(store.deliver(first)).containsOnly(DELIVERED);

        assertThat(store.deliver(second)).isEqualTo(expected);

        assertThat(store.read(tree)).hasSize(45 * 5);
        assertThat(store.read(head + "0")).isEmpty();
        assertHolds(cluster(head + "1", 8));
        assertHolds(cluster(head + "2", 7));
    }

    @Test
    void when_a_key_below_a_deleted_one_belongs_to_another_write_set_then_it_stays() throws StoreException {
        deliver(single(tree + "/a", "1", 7));
        deliver(single(tree + "/a/b", "2", 7));

        assertThat(deliver(WriteSet.deletion(new Revision(8), List.of(tree + "/a"))))
                .isEqualTo(DELIVERED);

        assertThat(store.read(tree)).extracting(StoredEntry::key).containsExactly(tree + "/a/b");
    }

    @Test
    void when_deleted_keys_are_created_manually_then_a_repair_deletes_them() throws Exception {
        String head = tree + "/a";
        deliver(cluster(head, 7));
        deliver(deletion(head, 9));
        writeManually(head + "/port", "1");

        assertThat(store.repair(List.of(deletion(head, 9)))).containsExactly(DELIVERED);

        assertThat(store.read(head)).isEmpty();
    }

    @Test
    void when_two_adapters_write_and_delete_concurrently_then_the_newest_revision_stays() throws Exception {
        StoreAdapter rival = another();
        for (int round = 1; round <= ROUNDS; round++) {
            String head = tree + "/r" + round % 5;
            WriteSet write = cluster(head, 2L * round + round % 2);
            WriteSet deletion = deletion(head, 2L * round + (round + 1) % 2);
            CompletableFuture<Void> other = CompletableFuture.runAsync(() -> deliverUntilDecided(rival, deletion));
            deliverUntilDecided(store, write);
            other.get();

            if (write.revision().isNewerThan(deletion.revision())) {
                assertHolds(write);
            } else {
                assertThat(store.read(head)).isEmpty();
            }
        }
    }

    /** Retries after conflicts. */
    private static void deliverUntilDecided(StoreAdapter adapter, WriteSet set) {
        StoreResult result = adapter.deliver(List.of(set)).get(0);
        while (result.type() == StoreResult.Type.CONFLICT) {
            result = adapter.deliver(List.of(set)).get(0);
        }
        assertThat(result.type()).isIn(StoreResult.Type.DELIVERED, StoreResult.Type.FENCED);
    }

    @Test
    void when_the_store_belongs_to_another_group_then_nothing_is_written_until_it_is_adopted() throws StoreException {
        String head = tree + "/a";
        deliver(cluster(head, 7));
        try (StoreAdapter others = open(new Owner("billing"), LONG_TIMEOUT)) {
            List<StoreResult> rejected = others.deliver(List.of(cluster(head, 8), cluster(head + "b", 8)));

            assertThat(rejected).extracting(StoreResult::type).containsOnly(StoreResult.Type.REJECTED);
            assertThat(rejected.toString()).contains("'orders'").contains("heliograph adopt");
            assertThat(others.repair(List.of(deletion(head, 9))))
                    .extracting(StoreResult::type)
                    .containsOnly(StoreResult.Type.REJECTED);
            assertThat(others.owner()).contains("orders");
            assertHolds(cluster(head, 7));
            assertThat(store.read(tree)).hasSize(5);

            others.adopt();

            assertThat(others.owner()).contains("billing");
            assertThat(deliver(cluster(head, 8)).type()).isEqualTo(StoreResult.Type.REJECTED);
            assertThat(others.deliver(List.of(cluster(head, 9)))).containsExactly(DELIVERED);
        } finally {
            store.adopt();
        }
        assertThat(deliver(cluster(head, 10))).isEqualTo(DELIVERED);
    }

    /** The logs of both groups start at index 1, so that equal revisions can have different values. */
    @Test
    void when_two_groups_have_the_same_name_then_the_higher_epoch_owns_the_store() throws StoreException {
        String head = tree + "/a";
        long seventh = Revision.of(1, 7).value();
        WriteSet theirs = cluster(head, seventh);
        WriteSet ours = new WriteSet(theirs.revision(), List.of(new Entry(head, "another:1")));
        WriteSet newer = cluster(head, Revision.of(2, 3).value());
        try (StoreAdapter old = open(new Owner("orders", 1, 0xaL), LONG_TIMEOUT);
                StoreAdapter rebuilt = open(new Owner("orders", 1, 0xbL), LONG_TIMEOUT)) {
            assertThat(old.deliver(List.of(theirs))).containsExactly(DELIVERED);

            assertThat(rebuilt.deliver(List.of(ours)).get(0).type()).isEqualTo(StoreResult.Type.FENCED);
            assertThat(rebuilt.repair(List.of(ours)).get(0).type()).isEqualTo(StoreResult.Type.FENCED);
            assertHolds(theirs);

            rebuilt.writeAs(new Owner("orders", 2, 0xbL));
            assertThat(rebuilt.deliver(List.of(newer))).containsExactly(DELIVERED);
            assertThat(rebuilt.owner()).contains("orders 2 000000000000000b");
            assertThat(old.deliver(List.of(cluster(head, seventh + 1))).get(0).type())
                    .isEqualTo(StoreResult.Type.FENCED);
            assertThat(old.deliver(List.of(cluster(head + "b", seventh + 1)))
                            .get(0)
                            .type())
                    .as("a head that the other group did not write")
                    .isEqualTo(StoreResult.Type.FENCED);
            assertHolds(newer);
        } finally {
            store.adopt();
        }
    }

    private static StoreResult fencedBy(long revision) {
        return new StoreResult.Fenced(new Revision(revision));
    }

    private static WriteSet deletion(String head, long revision) {
        return WriteSet.deletion(new Revision(revision), cluster(head, revision).keys());
    }

    @Test
    void when_two_adapters_write_the_same_head_then_its_revision_only_rises() throws Exception {
        Race race = new Race(tree + "/a", another(), another(), another(), readsAtomically());

        race.run(300);

        assertHolds(cluster(tree + "/a", race.lastRevision()));
    }

    @Test
    void when_the_adapter_is_closed_then_nothing_is_written() {
        store.close();

        assertThat(deliver(cluster(tree + "/a", 1)).type()).isEqualTo(StoreResult.Type.UNAVAILABLE);
    }

    final List<WriteSet> batch(int size, long revision) {
        List<WriteSet> batch = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            batch.add(cluster(tree + "/cluster" + i, revision));
        }
        return batch;
    }

    @Test
    void when_two_standby_writers_repeat_the_heartbeat_then_only_a_read_of_its_key_shows_it() throws StoreException {
        List<StoreAdapter> writers = List.of(store, another(), store);
        for (int i = 0; i < writers.size(); i++) {
            WriteSet beat = new WriteSet(Revision.of(1, 1), List.of(new Entry(Limits.HEARTBEAT, "beat " + i)));
            assertThat(writers.get(i).repair(List.of(beat))).containsExactly(DELIVERED);
            assertThat(store.readKeys(List.of(Limits.HEARTBEAT)))
                    .extracting(StoredEntry::value)
                    .containsExactly("beat " + i);
        }
        assertThat(store.read(Limits.RESERVED)).isEmpty();
    }

    @Test
    void when_a_master_is_written_repaired_and_deleted_then_foreign_keys_around_it_stay() throws Exception {
        String head = tree + "/a";
        deliver(cluster(head, 7));
        List<String> foreign = List.of(tree, head + "b", head + "/note", head + "/port/note");
        for (String key : foreign) {
            writeManually(key, "theirs");
        }

        assertThat(deliver(cluster(head, 8))).isEqualTo(DELIVERED);
        assertThat(store.repair(List.of(cluster(head, 8)))).containsExactly(DELIVERED);
        assertThat(deliver(deletion(head, 9))).isEqualTo(DELIVERED);

        assertThat(store.read(tree))
                .filteredOn(entry -> !entry.key().endsWith("/makes-the-table")) // of writeManually, in an SQL store
                .allMatch(entry -> entry.value().equals("theirs"))
                .extracting(StoredEntry::key)
                .containsExactlyInAnyOrderElementsOf(foreign);
    }
}

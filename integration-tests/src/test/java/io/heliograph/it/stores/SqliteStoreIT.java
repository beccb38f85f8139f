package io.heliograph.it.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.SmallDisk;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.kv.Owner;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import io.heliograph.kv.jdbc.JdbcSettings;
import io.heliograph.kv.jdbc.JdbcStoreAdapter;
import io.heliograph.testing.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("standalone")
@Tag("quick")
class SqliteStoreIT extends StoreAdapterContract {

    /** Each call takes this long while the file cannot be opened. */
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration RECOVERY = Patience.seconds(20);

    private final TestDirectory directory = TestDirectory.create("sqlite");
    private final String url = "jdbc:sqlite:" + directory.path().resolve("store.db");

    @Override
    StoreAdapter open(Owner owner, Duration timeout) {
        return open(url, owner, timeout);
    }

    private static StoreAdapter open(String url, Owner owner, Duration timeout) {
        return JdbcStoreAdapter.open(
                new JdbcSettings("test", owner, url, null, null, timeout, JdbcSettings.DEFAULT_TABLE));
    }

    @Override
    void writeManually(String key, String value) throws SQLException {
        store().deliver(List.of(WriteSets.single(tree() + "/makes-the-table", "", 1)));
        new SqlTable(url, "", "").put(JdbcSettings.DEFAULT_TABLE, key, value);
    }

    @Override
    boolean readsAtomically() {
        return true;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "journal_mode=OFF&synchronous=OFF&busy_timeout=0&foreign_keys=on",
                "transaction_mode=EXCLUSIVE&locking_mode=EXCLUSIVE",
                "cache=shared&read_uncommitted=true&count_changes=true"
            })
    void when_the_url_has_options_then_writes_and_fences_work(String options) throws Exception {
        String file = "jdbc:sqlite:file:" + directory.path().resolve(options.replaceAll("\\W", ""));
        try (StoreAdapter store = open(UrlOptions.with(file, options), OWNER, SHORT_TIMEOUT)) {
            UrlOptions.assertWritesAndFences(store);

            assertThat(new SqlTable(file, "", "").number("select journal_mode = 'wal' from pragma_journal_mode"))
                    .isOne();
        }
    }

    @Test
    void when_the_disk_is_full_or_read_only_then_the_result_names_the_reason_until_writes_succeed() throws Exception {
        try (TestDirectory mountPoint = TestDirectory.create("sqlite-disk");
                SmallDisk disk = SmallDisk.mount(mountPoint.path(), 4)) {
            String there = "jdbc:sqlite:" + mountPoint.path().resolve("store.db");
            try (StoreAdapter store = open(there, OWNER, SHORT_TIMEOUT)) {
                String large = "x".repeat(100_000);
                assertDelivered(store, WriteSets.single("a", large, 1));

                disk.fill(0);
                assertUnconfirmed(store, WriteSets.single("a", large + large, 2), "the disk is full");
                disk.free();
                assertDelivered(store, WriteSets.single("a", "2", 2));
            }
            disk.setReadOnly(true);
            try (StoreAdapter store = open(there, OWNER, SHORT_TIMEOUT)) {
                assertUnconfirmed(store, WriteSets.single("a", "3", 3), "(?i)read.?only|unable to open|cannot");
                disk.setReadOnly(false);
                assertDelivered(store, WriteSets.single("a", "3", 3));
            }
        }
    }

    /**
     * A full disk may be noticed only at the commit, whose outcome is unknown then. The second call uses a new
     * connection.
     */
    private static void assertUnconfirmed(StoreAdapter store, WriteSet set, String cause) {
        for (int i = 0; i < 2; i++) {
            StoreResult result = store.deliver(List.of(set)).get(0);
            assertThat(result.type()).isIn(StoreResult.Type.UNAVAILABLE, StoreResult.Type.INDETERMINATE);
            assertThat(result.toString()).containsPattern(cause).doesNotContain("\n");
        }
    }

    /** Retries, because the connection pool waits a moment after a failure. */
    private static void assertDelivered(StoreAdapter store, WriteSet set) throws StoreException {
        Awaitility.await()
                .atMost(RECOVERY)
                .untilAsserted(
                        () -> assertThat(store.deliver(List.of(set)).get(0)).isIn(DELIVERED, CURRENT));
        assertThat(WriteSets.byKey(store.read(set.head()))).isEqualTo(WriteSets.stored(set));
    }

    @AfterAll
    void removeFile() {
        directory.close();
    }
}

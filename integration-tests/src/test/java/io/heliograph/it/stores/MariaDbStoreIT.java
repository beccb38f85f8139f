package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.single;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.RealServer;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("standalone")
@Tag("stores")
class MariaDbStoreIT extends SqlStoreContract {

    static final String OLD_COLUMNS =
            "(store_key varchar(255) character set ascii not null, store_value text character set utf8 not null,"
                    + " last_updated timestamp not null default current_timestamp, primary key (store_key))"
                    + " engine = InnoDB";

    private final MariaDbServer database = MariaDbServer.start();

    @Override
    RealServer server() {
        return database;
    }

    @Override
    SqlTable admin() {
        return new SqlTable(database.jdbcUrl(), database.user(), database.password());
    }

    @Override
    String oldColumns() {
        return OLD_COLUMNS;
    }

    /** The one test of this contract that the first tier runs. */
    @Tag("quick")
    @Test
    @Override
    void when_a_write_set_is_new_then_it_is_delivered() throws StoreException {
        super.when_a_write_set_is_new_then_it_is_delivered();
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
                    collate utf8mb4_general_ci; InnoDB; column store_key has the collation utf8mb4_general_ci, and needs one that ends with _bin
                    collate utf8mb4_bin; MyISAM; the engine MyISAM has no transactions
                    collate utf8mb4_bin; InnoDB; ''
                    """)
    void when_a_table_has_the_wrong_collation_or_engine_then_writes_are_rejected(
            String collation, String engine, String flaw) throws Exception {
        deliver(single("flawed/first", "1", 7));
        admin().run("drop table kv_store");
        admin().run("create table kv_store (store_key varchar(191) character set utf8mb4 " + collation
                + " not null primary key, store_value mediumtext not null, last_updated timestamp not null default"
                + " current_timestamp, revision bigint not null default 0) engine = " + engine);
        try (StoreAdapter fresh = another()) {
            StoreResult result =
                    fresh.deliver(List.of(single("flawed/a", "1", 8))).get(0);

            assertThat(result)
                    .isEqualTo(
                            flaw.isEmpty()
                                    ? new StoreResult.Delivered()
                                    : new StoreResult.Rejected("table kv_store cannot be used: " + flaw));
        } finally {
            admin().run("drop table kv_store");
        }
    }
}

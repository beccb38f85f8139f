package io.heliograph.it.stores;

import static io.heliograph.it.stores.WriteSets.byKey;
import static io.heliograph.it.stores.WriteSets.cluster;
import static io.heliograph.it.stores.WriteSets.single;
import static io.heliograph.it.stores.WriteSets.stored;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreAdapter;
import io.heliograph.kv.StoreException;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteSet;
import java.util.List;

/** Checks a store whose JDBC URL or server has unusual settings. */
final class UrlOptions {

    private static final StoreResult DELIVERED = new StoreResult.Delivered();

    private UrlOptions() {}

    /** Adds options to a URL that may have some already. */
    static String with(String url, String options) {
        return url + (url.contains("?") ? "&" : "?") + options;
    }

    /** Runs each kind of statement of the store, in batches, on an empty table. */
    static void assertWritesAndFences(StoreAdapter store) throws StoreException {
        List<WriteSet> first = List.of(cluster("a", 5), cluster("b", 5));
        List<WriteSet> second = List.of(cluster("a", 7), cluster("b", 7));
        assertThat(store.deliver(first)).containsOnly(DELIVERED);
        assertThat(store.deliver(second)).containsOnly(DELIVERED);
        assertThat(store.repair(second)).containsOnly(DELIVERED);
        assertThat(store.deliver(second)).containsOnly(new StoreResult.AlreadyCurrent());
        assertThat(store.deliver(first)).containsOnly(new StoreResult.Fenced(new Revision(7)));
        assertThat(byKey(store.read("a"))).isEqualTo(stored(second.get(0)));

        assertThat(store.deliver(first.stream()
                        .map(set -> WriteSet.deletion(new Revision(8), set.keys()))
                        .toList()))
                .containsOnly(DELIVERED);
        assertThat(store.deliver(second)).containsOnly(new StoreResult.Fenced(new Revision(8)));
        assertThat(store.highestFence()).isEqualTo(new Revision(8));

        WriteSet text = single("text/\u4e2d", "it's \\ \"\ud83d\ude80\" ", 9);
        assertThat(store.deliver(List.of(text))).containsOnly(DELIVERED);
        assertThat(byKey(store.read(""))).isEqualTo(stored(text));
        store.adopt();
    }
}

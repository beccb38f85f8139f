package io.heliograph.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoredEntry;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoredMastersTest {
    @Test
    void when_a_stored_key_has_a_million_segments_then_they_are_not_copied_one_by_one() {
        StoredMasters masters = new StoredMasters(new OneStore().worker.store(), "mysql/master", 0);
        StoredEntry entry = new StoredEntry("mysql/master/orders" + "/a".repeat(1_000_000), "", new Revision(1));
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        long before = threads.getCurrentThreadAllocatedBytes();
        List<String> heads = masters.heads(List.of(entry));

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(16 << 20);
        assertThat(heads).containsExactly("mysql/master/orders");
    }
}

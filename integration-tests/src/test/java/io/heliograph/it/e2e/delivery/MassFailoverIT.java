package io.heliograph.it.e2e.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.daemon.JsonResponse;
import io.heliograph.it.daemon.NoResponseException;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.testing.Patience;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A network switch fails: hundreds of masters change within a second, one Consul hangs, and the leader dies meanwhile.
 */
@Tag("raft")
class MassFailoverIT {

    private static final int CLUSTERS = 300;
    private static final int HOOKS = 50;

    /** Tries each node in turn until one accepts the write, as the hooks do. */
    private static void publish(List<HeliographNode> nodes, int cluster, String master) {
        await("c" + cluster).atMost(DataCentres.SOON).until(() -> {
            for (HeliographNode node : nodes) {
                try {
                    JsonResponse response = node.put("/v1/clusters/c" + cluster + "/master", Map.of("master", master));
                    if (response.status() == 200) {
                        return true;
                    }
                } catch (NoResponseException e) {
                    // the next node may respond
                }
            }
            return false;
        });
    }

    @Test
    void when_hundreds_of_masters_change_while_the_leader_dies_and_a_consul_hangs_then_none_is_missing()
            throws Exception {
        ExecutorService hooks = Executors.newFixedThreadPool(HOOKS);
        try (DataCentres all = DataCentres.start(settings -> settings)) {
            for (int i = 0; i < CLUSTERS; i++) {
                all.register("c" + i, "127.0.0.1:3306");
            }
            HeliographNode leader = all.group.awaitLeader();
            List<HeliographNode> nodes = List.copyOf(all.group.nodes());
            String hanging = all.group.others(leader).get(0).id();
            all.consul(hanging).pause();
            AtomicInteger accepted = new AtomicInteger();
            List<Future<?>> calls = new ArrayList<>();
            for (int i = 0; i < CLUSTERS; i++) {
                int cluster = i;
                calls.add(hooks.submit(() -> {
                    publish(nodes, cluster, "127.0.0.2:3306");
                    accepted.incrementAndGet();
                }));
            }
            await().atMost(Patience.seconds(10)).until(() -> accepted.get() > CLUSTERS / 4);
            leader.kill9();
            for (Future<?> call : calls) {
                call.get();
            }
            all.consul(hanging).resume();
            leader.start();

            for (String id : DataCentres.IDS) {
                await(id).atMost(DataCentres.SOON).untilAsserted(() -> {
                    Map<String, String> keys = all.consul(id).list("mysql/master/");
                    assertThat(IntStream.range(0, CLUSTERS)
                                    .filter(i -> !"127.0.0.2:3306".equals(keys.get("mysql/master/c" + i))))
                            .isEmpty();
                });
            }
        } finally {
            hooks.shutdownNow();
        }
    }
}

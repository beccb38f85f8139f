package io.heliograph.it.e2e.delivery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.HeliographNode;
import io.heliograph.it.e2e.DataCentres;
import io.heliograph.raft.atomix.snapshot.SnapshotEnvelope;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** While dc3 is down, dc2 starts from a snapshot that has another master. */
@Tag("stores")
class DisputedMasterIT {

    private static final List<String> RUNNING = List.of("dc1", "dc2");
    private static final String HEAD = "mysql/master/orders";
    private static final String RIGHT = "127.0.0.21:3306";
    private static final String WRONG = "127.0.0.29:3306";

    @Test
    void when_two_nodes_differ_about_a_master_then_they_hold_its_keys_until_it_is_published_again() throws IOException {
        try (DataCentres centres = DataCentres.start(builder -> builder)) {
            HeliographNode dc1 = centres.node("dc1");
            HeliographNode dc2 = centres.node("dc2");
            centres.group.awaitNewestFormats();
            centres.register("orders", RIGHT);
            centres.register("users", "127.0.0.31:3306");
            centres.awaitMaster("orders", RIGHT, DataCentres.IDS);
            centres.group.awaitIdleLog();
            dc2.post("/v1/snapshots", Map.of()).orThrow();
            dc2.kill9();
            centres.node("dc3").kill9();
            replaceMaster(dc2.dataDir().resolve("raft/snapshot"));
            centres.consul("dc2").deleteAll();
            dc2.start();

            centres.group.awaitLeader().publish("users", "127.0.0.32:3306").orThrow();
            centres.awaitMaster("users", "127.0.0.32:3306", RUNNING);
            await().atMost(DataCentres.SOON)
                    .untilAsserted(() -> assertThat(status(centres))
                            .contains("orders is held", "dc1 has " + RIGHT, "dc2 has " + WRONG));
            assertThat(centres.consul("dc1").get(HEAD)).hasValue(RIGHT);
            assertThat(centres.consul("dc2").get(HEAD)).isEmpty();
            assertThat(dc2.get("/health/master/orders/" + WRONG).status()).isEqualTo(503);

            CliResult publish = centres.group.cli(
                    "publish", "orders", RIGHT, "-e", dc1.httpUri().toString());
            assertThat(publish.exitCode()).as(publish.stderr()).isZero();
            centres.awaitMaster("orders", RIGHT, RUNNING);
            await().atMost(DataCentres.SOON)
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(status(centres))
                            .contains("state-mismatch")
                            .doesNotContain("is held"));

            centres.node("dc3").start();
            assertThat(dc2.awaitExit()).isEqualTo(11);
        }
    }

    private static String status(DataCentres centres) {
        return centres.group
                .cli("status", "-e", centres.node("dc1").httpUri().toString())
                .stdout()
                .replaceAll("\\s+", " ");
    }

    /** Both addresses have the same length, so only the checksums change. */
    private static void replaceMaster(Path file) throws IOException {
        SnapshotEnvelope snapshot = SnapshotEnvelope.decode(Files.readAllBytes(file));
        byte[] state = new String(snapshot.application().array(), ISO_8859_1)
                .replace(RIGHT.replace(":3306", ""), WRONG.replace(":3306", ""))
                .getBytes(ISO_8859_1);
        int end = state.length - Integer.BYTES;
        CRC32C checksum = new CRC32C();
        checksum.update(state, 0, end);
        ByteBuffer.wrap(state).putInt(end, (int) checksum.getValue());
        Files.write(
                file,
                new SnapshotEnvelope(snapshot.position(), snapshot.members(), new SnapshotEnvelope.Bytes(state))
                        .encode());
    }
}

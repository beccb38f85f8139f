package io.heliograph.daemon.cli;

import io.heliograph.testing.FreePorts;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command that is given a wrong file of 3 GB prints one line. */
class LargeFileTest {

    @ParameterizedTest
    @CsvSource({
        "'', snapshot inspect FILE --group=test, 1, not a snapshot",
        "HGRS, snapshot inspect FILE --group=test, 1, a sixth of the Java heap",
        "'', snapshot restore --snapshot=FILE --abandon-group=test --config=DIR/h.yaml, 1, not a snapshot",
        "'', import-config FILE, 2, larger than 1 MiB",
        "'', apply -f FILE, 2, 8 MiB",
        "'', token list --tokens-file=FILE, 2, 1 MiB",
        "'', init --group=test --directory=DIR/g --database-ca=FILE dc1=127.0.0.1, 2, too large"
    })
    void when_a_file_is_huge_then_it_is_refused(
            String start, String command, int code, String cause, @TempDir Path directory) throws IOException {
        Path file = directory.resolve("huge");
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.writeBytes(start);
            sparse.setLength(3L << 30);
        }
        Files.writeString(directory.resolve("h.yaml"), """
                group: test
                node: { id: dc1, data-dir: data }
                raft:
                  listen: "127.0.0.1:%1$d"
                  members: { dc1: { raft: "127.0.0.1:%1$d", http: "http://127.0.0.1:3000" } }
                http: { listen: "127.0.0.1:3000" }
                """.formatted(FreePorts.next()));

        Run.of(command.replace("FILE", file.toString())
                        .replace("DIR", directory.toString())
                        .split(" "))
                .expectFailure(code, cause);
    }
}

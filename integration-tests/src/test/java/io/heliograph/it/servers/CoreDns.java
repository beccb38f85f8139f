package io.heliograph.it.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** CoreDNS with a configuration. */
public final class CoreDns implements AutoCloseable {
    private final ProcessHost process;

    /**
     * Starts it, without waiting.
     *
     * @param commandPrefix put before the command line, for example to enter a network namespace
     */
    public CoreDns(List<String> commandPrefix, String corefile) throws IOException {
        Path binary = ServerBinaries.coreDns().orElseThrow(() -> ServerBinaries.missing("coredns"));
        TestDirectory directory = TestDirectory.create("coredns");
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of(
                binary.toString(),
                "-conf",
                Files.writeString(directory.path().resolve("Corefile"), corefile)
                        .toString()));
        process = new ProcessHost(directory, command);
        process.start();
    }

    @Override
    public void close() {
        process.close();
    }
}

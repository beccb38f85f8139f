package io.heliograph.it.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** HAProxy with a configuration, as a service manager starts it. */
public final class HaProxy implements AutoCloseable {

    private final ProcessHost process;
    private final Path file;

    private HaProxy(ProcessHost process, Path file) {
        this.process = process;
        this.file = file;
    }

    /**
     * Starts it, and waits until it has read its configuration.
     *
     * @param environment more variables
     */
    public static HaProxy start(String configuration, Map<String, String> environment) {
        return start(List.of(), configuration, environment);
    }

    /**
     * As {@link #start(String, Map)}.
     *
     * @param commandPrefix put before the command line, for example to enter a network namespace
     */
    public static HaProxy start(List<String> commandPrefix, String configuration, Map<String, String> environment) {
        Path binary = ServerBinaries.haproxy().orElseThrow(() -> ServerBinaries.missing("haproxy"));
        TestDirectory directory = TestDirectory.create("haproxy");
        Path file = directory.path().resolve("haproxy.cfg");
        write(file, configuration);
        Commands.run(List.of(binary.toString(), "-c", "-q", "-f", file.toString()));
        List<String> command = new ArrayList<>(commandPrefix);
        command.add("env");
        environment.forEach((name, value) -> command.add(name + "=" + value));
        command.addAll(List.of(binary.toString(), "-W", "-db", "-f", file.toString()));
        HaProxy started = new HaProxy(new ProcessHost(directory, command), file);
        started.process.start();
        return started;
    }

    /** Starts new processes; the old ones keep their connections. */
    public void reload() {
        process.signal("USR2");
    }

    /** Sends SIGKILL. */
    public void kill() {
        process.kill();
    }

    /** Starts it after {@link #kill}, without waiting. */
    public void restart() {
        process.start();
    }

    /** The configuration file. */
    Path file() {
        return file;
    }

    /** A shell command that reloads as Debian's systemd unit does. It fails if the configuration is invalid. */
    String reloadCommand() {
        return "'%s' -c -f '%s' && kill -USR2 %d"
                .formatted(ServerBinaries.haproxy().orElseThrow(), file, process.pid());
    }

    private static void write(Path file, String configuration) {
        try {
            Files.writeString(file, configuration);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    public String lastLines() {
        return process.lastLines();
    }

    @Override
    public void close() {
        process.close();
    }
}

package io.heliograph.daemon.cli;

import com.google.common.reflect.ClassPath;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationLoader;
import io.heliograph.daemon.Daemon;
import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.Console;
import io.heliograph.daemon.node.Bootstrap;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Starts a node, and runs commands in a second process, so that Java can save the classes of both in archives (AppCDS).
 * The start script runs this for {@code heliograph warm-up}.
 */
final class WarmUp {

    /** Other programs rarely use this loopback address. */
    private static final String HOST = "127.10.0.8";

    /** A store of each type. None is reachable. */
    private static final String STORES = """
            stores:
              - { name: consul, type: consul, url: "http://127.0.0.1:1" }
              - { name: zookeeper, type: zookeeper, connect: "127.0.0.1:1" }
              - { name: mariadb, type: jdbc, url: "jdbc:mariadb://127.0.0.1:1/a", user: a }
              - { name: postgresql, type: jdbc, url: "jdbc:postgresql://127.0.0.1:1/a", user: a }
            """;

    private static final List<String> COMMANDS = List.of(
            "cluster add a 127.0.0.1:1", "publish a 127.0.0.1:2", "cluster list", "cluster show a", "status", "leader");

    private WarmUp() {}

    /** Picks free ports: a real node on this machine may listen on the default ports of all addresses. */
    static String freeAddress() throws IOException {
        InetAddress host = InetAddress.getByName(HOST);
        try (ServerSocket http = new ServerSocket(0, 1, host);
                ServerSocket raft = new ServerSocket(0, 1, host)) {
            return HOST + ":" + http.getLocalPort() + "," + raft.getLocalPort();
        }
    }

    /**
     * @param arguments an empty directory, and how to start this class again; none for the second process
     */
    public static void main(String[] arguments) throws Exception {
        Console console = new Console(
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                new PrintWriter(System.err, true, StandardCharsets.UTF_8),
                CliEnvironment.ofProcess());
        if (arguments.length == 0) {
            COMMANDS.forEach(command -> Main.run(command.split(" "), console));
            return;
        }
        // with TLS and tokens, like a typical group
        Path directory = Path.of(arguments[0]);
        Path group = directory.resolve("group");
        Main.run(
                new String[] {
                    "init",
                    "--group=warm-up",
                    "--directory=" + group,
                    "--data-dir=" + directory.resolve("data"),
                    "a=" + freeAddress()
                },
                console);
        Path settings = Files.createDirectory(directory.resolve("settings"));
        Files.move(group.resolve("cli"), settings.resolve("heliograph"));
        Path file = group.resolve("a/heliograph.yaml");
        Files.writeString(file, Files.readString(file).replace("stores:\n", "log: { level: error }\n" + STORES));
        Configuration configuration = ConfigurationLoader.load(file, Map.of());
        Bootstrap.run(configuration);
        Daemon.start(configuration, file, () -> configuration);
        ProcessBuilder commands = new ProcessBuilder(Arrays.asList(arguments).subList(1, arguments.length))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        // the caller's variables could point the commands at a real group
        commands.environment()
                .keySet()
                .removeIf(name -> name.startsWith("HELIOGRAPH_") || name.startsWith("ORCHESTRATOR_"));
        commands.environment().put("XDG_CONFIG_HOME", settings.toString());
        commands.start().waitFor();
        loadOwnClasses();
        System.exit(0);
    }

    /** A node's first failover would otherwise read and verify its classes while applications wait. */
    private static void loadOwnClasses() throws IOException {
        ClassPath classPath = ClassPath.from(WarmUp.class.getClassLoader());
        for (ClassPath.ClassInfo each : classPath.getAllClasses()) {
            if (each.getName().startsWith("io.heliograph.")) {
                var _ = each.load();
            }
        }
    }
}

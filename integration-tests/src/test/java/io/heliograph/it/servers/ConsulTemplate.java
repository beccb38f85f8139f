package io.heliograph.it.servers;

import static org.awaitility.Awaitility.await;

import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * consul-template, and the HAProxy that it configures. If the program is not installed, Vault Agent runs instead, which
 * embeds consul-template. No supervisor restarts either process.
 */
public final class ConsulTemplate implements AutoCloseable {

    private final HaProxy proxy;
    private final ProcessHost process;

    private ConsulTemplate(HaProxy proxy, ProcessHost process) {
        this.proxy = proxy;
        this.process = process;
    }

    /** Starts instances, and owns the Vault server that Vault Agent must log in to before it renders anything. */
    public static final class Launcher implements AutoCloseable {
        private static final String TOKEN = "templates";

        private final List<String> command;
        private final @Nullable ProcessHost vault;

        /** Skips or fails the test if neither consul-template nor Vault is installed. */
        public Launcher() throws IOException {
            Optional<Path> standalone = ServerBinaries.consulTemplate();
            if (standalone.isPresent()) {
                command = List.of(standalone.get().toString());
                vault = null;
                return;
            }
            String binary = ServerBinaries.vault()
                    .orElseThrow(() -> ServerBinaries.missing("consul-template"))
                    .toString();
            String address = "127.0.0.1:" + FreePorts.next();
            TestDirectory directory = TestDirectory.create("vault");
            // otherwise, Vault also listens on the next port, which another server may have
            Files.writeString(directory.path().resolve("server.hcl"), "disable_clustering = true\n");
            ProcessHost server = new ProcessHost(
                    directory,
                    List.of(
                            binary,
                            "server",
                            "-dev",
                            "-config=server.hcl",
                            "-dev-no-store-token",
                            "-dev-root-token-id=" + TOKEN,
                            "-dev-listen-address=" + address));
            server.start();
            await("Vault").atMost(Patience.seconds(60)).until(server::output, output -> output.contains("Root Token"));
            vault = server;
            command = List.of(
                    binary, "agent", "-address=http://" + address, "-config=" + writeAgentSettings(directory.path()));
        }

        private static Path writeAgentSettings(Path directory) throws IOException {
            return Files.writeString(directory.resolve("agent.hcl"), """
                    auto_auth {
                      method {
                        type   = "token_file"
                        config = { token_file_path = "%s" }
                      }
                    }
                    # Exit after a failed command, as consul-template does
                    template_config {
                      exit_on_retry_failure = true
                    }
                    """.formatted(
                            Files.writeString(directory.resolve("token"), TOKEN)));
        }

        /**
         * Starts an HAProxy without clusters, and then consul-template. Does not wait for the first reload.
         *
         * @param configuration consul-template's own; it renders {@code /etc/haproxy/haproxy.ctmpl} to
         *     {@code haproxy.cfg} beside it, and may run {@code systemctl reload haproxy}
         * @param template the content of {@code haproxy.ctmpl}
         */
        public ConsulTemplate start(ConsulServer consul, String configuration, String template) throws IOException {
            HaProxy proxy = HaProxy.start(
                    "frontend unused\n  timeout client 1s\n  bind 127.0.0.1:" + FreePorts.next() + "\n", Map.of());
            await("HAProxy to accept a reload")
                    .atMost(Patience.seconds(30))
                    .until(proxy::lastLines, lines -> lines.contains("Loading success"));
            Files.writeString(proxy.file().resolveSibling("haproxy.ctmpl"), template);

            TestDirectory directory = TestDirectory.create("consul-template");
            Path file = Files.writeString(
                    directory.path().resolve("consul-template.hcl"),
                    configuration.replace("/etc/haproxy/", proxy.file().getParent() + "/"));
            Path systemctl = Files.writeString(
                    directory.path().resolve("systemctl"),
                    "#!/bin/sh\n[ \"$*\" = 'reload haproxy' ] && " + proxy.reloadCommand() + "\n");
            Files.setPosixFilePermissions(systemctl, PosixFilePermissions.fromString("rwx------"));

            List<String> words = new ArrayList<>(List.of(
                    "env",
                    "PATH=" + directory.path() + ":" + System.getenv("PATH"),
                    "CONSUL_HTTP_ADDR=" + consul.url()));
            words.addAll(command);
            words.add("-config=" + file);
            ProcessHost process = new ProcessHost(directory, words);
            process.start();
            return new ConsulTemplate(proxy, process);
        }

        @Override
        public void close() {
            if (vault != null) {
                vault.close();
            }
        }
    }

    /** Whether consul-template is still running. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** HAProxy's configuration file, which HAProxy may not have loaded yet. */
    public String rendered() {
        return Commands.text(proxy.file());
    }

    /** The end of both logs. */
    public String lastLines() {
        return process.lastLines() + "\n" + proxy.lastLines();
    }

    @Override
    public void close() {
        process.close();
        proxy.close();
    }
}

package io.heliograph.it.servers;

import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;

/** An sshd on loopback, which accepts only a key of its own making. */
public final class SshServer implements AutoCloseable {
    private final ProcessHost process;
    private final Path clientConfiguration;

    private SshServer(ProcessHost process, Path clientConfiguration) {
        this.process = process;
        this.clientConfiguration = clientConfiguration;
    }

    /** Starts a server and waits until it listens. Skips or fails the test if sshd is not installed. */
    public static SshServer start(String forcedCommand) throws IOException {
        Path sshd = ServerBinaries.sshd();
        if ("root".equals(System.getProperty("user.name"))) {
            Files.createDirectories(
                    Path.of("/run/sshd")); // for privilege separation; otherwise its systemd unit creates it
        }
        TestDirectory directory = TestDirectory.create("sshd");
        Path key = directory.path().resolve("key");
        Commands.run(List.of("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key.toString()));
        int port = FreePorts.next();
        Path server =
                Files.writeString(directory.path().resolve("sshd_config"), """
                ListenAddress 127.0.0.1:%1$d
                HostKey %2$s
                AuthorizedKeysFile %2$s.pub
                AuthenticationMethods publickey
                StrictModes no
                PidFile none
                ForceCommand %3$s
                """.formatted(port, key, forcedCommand));
        Path client = Files.writeString(directory.path().resolve("ssh_config"), """
                Port %1$d
                IdentityFile %2$s
                IdentitiesOnly yes
                UserKnownHostsFile %2$s.known
                StrictHostKeyChecking accept-new
                """.formatted(port, key));
        ProcessHost process = new ProcessHost(directory, List.of(sshd.toString(), "-D", "-e", "-f", server.toString()));
        process.start();
        Awaitility.await("sshd")
                .atMost(Patience.seconds(30))
                .until(process::output, text -> text.contains("Server listening"));
        return new SshServer(process, client);
    }

    /** A file for {@code ssh -F}, with which the current user logs in to 127.0.0.1. */
    public Path clientConfiguration() {
        return clientConfiguration;
    }

    @Override
    public void close() {
        process.close();
    }
}

package io.heliograph.daemon.node;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Impact;
import io.heliograph.core.condition.UnencryptedSecret;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.Loopback;
import io.heliograph.core.config.Problem;
import io.heliograph.kv.Pem;
import io.heliograph.raft.net.ChangedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the {@link ActiveCondition}s of this node: reads the configuration as the next start would, and all
 * certificates that it names. Changes nothing.
 *
 * <p>Threads: one thread calls {@link #round}; any thread may call {@link #warnings}.
 */
public final class SelfCheck {

    public static final Duration PAUSE = Duration.ofSeconds(1);

    private static final Duration EXPIRY_NOTICE = Duration.ofDays(14);
    /** Files are also read without a new modification time, because their permissions can change. */
    private static final Duration REREAD_INTERVAL = Duration.ofMinutes(5);
    /**
     * Keys that change with the membership, which the node learns from the log. They need no restart, and a restart
     * during a membership change could cost the quorum.
     */
    private static final Set<String> MEMBERSHIP_KEYS = Set.of("raft.members", "http.hosts");

    private record Certificate(Path file, Instant begin, Instant end) {

        /** Short-lived certificates are renewed automatically, so warn only in the last tenth of the lifetime. */
        boolean isDue(Instant now) {
            Duration left = Duration.between(now, end);
            return left.compareTo(EXPIRY_NOTICE) < 0
                    && left.compareTo(Duration.between(begin, end).dividedBy(10)) < 0;
        }
    }

    private final Path file;
    private final FileReload.FileLoader loader;
    private final Configuration running;
    private final InstantSource clock;
    private final boolean takesClearTokens;
    /** The newest valid content of the file. */
    private volatile Configuration latest;

    private List<Problem> errors = List.of();
    private List<String> needingRestart = List.of();
    private List<Certificate> certificates;
    private ChangedFiles changes;
    private Instant nextRead;
    private volatile List<ActiveCondition> warnings = List.of();

    /**
     * @param running configuration that this node started with
     */
    public SelfCheck(Path file, FileReload.FileLoader loader, Configuration running, InstantSource clock) {
        this.file = file.toAbsolutePath();
        this.loader = loader;
        this.running = running;
        this.clock = clock;
        Configuration.Http http = running.http();
        this.takesClearTokens = http.auth() != null && http.tls() == null && !Loopback.isLoopback(http.listen());
        this.latest = running;
        this.changes = watch(file, running);
        this.certificates = certificates(running);
        this.nextRead = clock.instant().plus(REREAD_INTERVAL);
    }

    /** Returns at most one warning about certificates and one about the configuration. */
    public List<ActiveCondition> warnings() {
        return warnings;
    }

    /** The API's tokens, if they reach this node in clear and its file does not permit that. Any thread may call it. */
    public Optional<UnencryptedSecret> unencrypted() {
        return takesClearTokens && !latest.http().allowsClearTokens()
                ? Optional.of(new UnencryptedSecret(
                        "API tokens reach http.listen " + running.http().listen() + " without TLS",
                        "Set http.tls to a certificate and its key, or to none if you trust the network."))
                : Optional.empty();
    }

    /** Rereads the files if necessary, and updates the warnings. Call it every {@link #PAUSE}. */
    public void round() {
        Instant now = clock.instant();
        // an error can end without a change of a known file, for example when a missing one is created
        if (changes.haveChanged() || !errors.isEmpty() || now.isAfter(nextRead)) {
            nextRead = now.plus(REREAD_INTERVAL);
            read();
        }
        warnings = Stream.of(certificateWarning(now), configurationWarning())
                .flatMap(Optional::stream)
                .toList();
    }

    private void read() {
        try {
            Configuration next = loader.load();
            if (!next.files(key -> true).equals(latest.files(key -> true))) {
                changes = watch(file, next);
            }
            latest = next;
            needingRestart = running.needingRestart(next).stream()
                    .filter(key -> !MEMBERSHIP_KEYS.contains(key))
                    .toList();
            errors = List.of();
        } catch (ConfigurationException e) {
            errors = e.problems();
        }
        certificates = certificates(latest);
    }

    private static ChangedFiles watch(Path file, Configuration configuration) {
        return new ChangedFiles(
                Stream.concat(Stream.of(file), configuration.files(key -> !key.equals("data-dir")).stream())
                        .toArray(Path[]::new));
    }

    /**
     * The first certificate of each chain, and the last CA of each file to expire: an old one can stay beside its
     * successor.
     */
    private static List<Certificate> certificates(Configuration configuration) {
        Stream<Certificate> chains = configuration.files("certificate"::equals).stream()
                .flatMap(chain -> certificates(chain).limit(1));
        Stream<Certificate> issuers = configuration.files(Set.of("ca", "client-ca")::contains).stream()
                .flatMap(ca -> certificates(ca).max(Comparator.comparing(Certificate::end)).stream());
        return Stream.concat(chains, issuers)
                .sorted(Comparator.comparing(Certificate::end))
                .toList();
    }

    private static Stream<Certificate> certificates(Path file) {
        try {
            return Pem.certificates(file).stream()
                    .map(each -> new Certificate(
                            file,
                            each.getNotBefore().toInstant(),
                            each.getNotAfter().toInstant()));
        } catch (IOException e) {
            return Stream.of(); // reported as a configuration error
        }
    }

    private Optional<ActiveCondition> certificateWarning(Instant now) {
        return certificates.stream()
                .filter(certificate -> certificate.isDue(now))
                .findFirst()
                .map(certificate -> ActiveCondition.of(
                                Condition.CERTIFICATE_EXPIRY,
                                certificate.file + " is not valid after " + certificate.end,
                                Remedy.of(
                                        "Renew it as docs/how-to/tls.md describes. The node loads the new file without a restart."))
                        .withImpact(now.isAfter(certificate.end) ? Impact.NO_NEW_MASTERS : Impact.NONE_YET));
    }

    private Optional<ActiveCondition> configurationWarning() {
        if (!errors.isEmpty()) {
            // report only the location: key and message can quote a secret
            return Optional.of(ActiveCondition.of(
                    Condition.CONFIGURATION_NOT_APPLIED,
                    "the node runs, but would not start again, because of an error in "
                            + errors.get(0).where(),
                    Remedy.of(
                            "On its machine, find the error, and correct it. Do not restart the node before that.",
                            (Systemd.isInUse() ? "sudo -u " + System.getProperty("user.name") + " " : "")
                                    + "heliograph check-config --config " + file)));
        }
        return needingRestart.isEmpty()
                ? Optional.empty()
                : Optional.of(ActiveCondition.of(
                        Condition.CONFIGURATION_NOT_APPLIED,
                        "the node does not use the new " + String.join(", ", needingRestart) + " yet",
                        Remedy.of(
                                "Restart the node, on its machine. Restart only one node at a time.",
                                Systemd.isInUse() ? "sudo systemctl restart heliograph" : "")));
    }
}

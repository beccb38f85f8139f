package io.heliograph.core.config;

import io.heliograph.core.auth.Tokens;
import io.heliograph.kv.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current content of the tokens file, reloaded within a second after a change. An invalid file is logged, and the
 * old tokens stay in use. Thread-safe.
 */
public final class ReloadingTokens implements Supplier<Tokens> {

    private static final Logger LOG = LoggerFactory.getLogger(ReloadingTokens.class);
    private static final long CHECK_INTERVAL_MILLIS = 1_000;

    private record FileVersion(
            Object changed, long size, @Nullable Object key) {}

    private final Path file;
    private final InstantSource clock;
    private volatile Tokens tokens;
    private volatile long checkedMillis;
    private @Nullable FileVersion version;
    /** Problems of the current file, already logged. */
    private List<Problem> problems = List.of();

    private ReloadingTokens(Path file, InstantSource clock, Tokens tokens) {
        this.file = file;
        this.clock = clock;
        this.tokens = tokens;
        this.checkedMillis = clock.millis();
    }

    /**
     * @throws ConfigurationException when the file is invalid
     */
    public static ReloadingTokens open(Path file, InstantSource clock) throws ConfigurationException {
        FileVersion before = versionOf(file);
        ReloadingTokens tokens = new ReloadingTokens(file, clock, TokensFile.read(file));
        tokens.version = before;
        return tokens;
    }

    @Override
    public Tokens get() {
        long now = clock.millis();
        if (isDue(now)) {
            check(now);
        }
        return tokens;
    }

    /** Also true when the clock was set back, so that a revoked token does not stay valid. */
    private boolean isDue(long now) {
        return now < checkedMillis || now - checkedMillis >= CHECK_INTERVAL_MILLIS;
    }

    private synchronized void check(long now) {
        if (!isDue(now)) {
            return;
        }
        checkedMillis = now;
        FileVersion found = versionOf(file);
        // an invalid file can become valid without a new version: by a change of permissions, or while it is being
        // written
        if (Objects.equals(found, version) && problems.isEmpty()) {
            return;
        }
        version = found;
        try {
            tokens = readComplete();
            problems = List.of();
            LOG.info("Reloaded {}: {} tokens", file, tokens.tokens().size());
        } catch (ConfigurationException e) {
            if (!problems.equals(e.problems())) {
                e.problems().forEach(problem -> LOG.error("Tokens not reloaded: {}", problem));
            }
            problems = List.copyOf(e.problems());
        }
    }

    /** Rejects an empty file: it is more likely the result of a full disk than the intention to revoke all tokens. */
    private Tokens readComplete() throws ConfigurationException {
        Tokens read = TokensFile.read(file);
        if (read.equals(Tokens.NONE) && isBlank()) {
            throw new ConfigurationException(
                    List.of(new Problem(file.toString(), "tokens", "is missing; to revoke all, write 'tokens: {}'")));
        }
        return read;
    }

    private boolean isBlank() {
        try {
            return SecretFile.read(file).isEmpty();
        } catch (IOException e) {
            return true;
        }
    }

    private static @Nullable FileVersion versionOf(Path file) {
        try {
            BasicFileAttributes at = Files.readAttributes(file, BasicFileAttributes.class);
            return new FileVersion(at.lastModifiedTime(), at.size(), at.fileKey());
        } catch (IOException e) {
            return null;
        }
    }
}

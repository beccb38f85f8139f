package io.heliograph.it.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/**
 * Keeps the output of daemons and servers in {@code target/logs/CLASS}, where it outlives the test. JUnit registers
 * this extension for every class; a JVM runs one class at a time.
 */
public final class ProcessLogs implements BeforeAllCallback, TestInstancePreConstructCallback {

    private static volatile @Nullable Path current;

    @Override
    public void beforeAll(ExtensionContext context) {
        enter(context);
    }

    /** A class with one instance for all tests starts its servers in field initializers, before {@link #beforeAll}. */
    @Override
    public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context) {
        enter(context);
    }

    /** For a program outside JUnit: keeps the output of all later processes in this directory. */
    public static void keepIn(Path directory) {
        current = directory.toAbsolutePath();
    }

    private static void enter(ExtensionContext context) {
        current = Path.of("target", "logs", context.getRequiredTestClass().getSimpleName())
                .toAbsolutePath();
    }

    /**
     * Returns the log file of the process that runs in this directory. Without JUnit and {@link #keepIn}, it is
     * deleted with the directory.
     */
    static Path fileFor(TestDirectory directory) {
        Path logs = current;
        if (logs == null) {
            return directory.path().resolve("output.log");
        }
        try {
            return Files.createDirectories(logs).resolve(directory.path().getFileName() + ".log");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + logs, e);
        }
    }
}

package io.heliograph.it.servers;

import com.google.common.xml.XmlEscapers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Reports the tests of a class that is skipped during its set-up, for example because a server is missing. Failsafe
 * reports such a class as having no tests, so {@code run-tests.sh} would neither count nor name them. A parameterized
 * method counts as one test.
 */
public final class SkippedClasses implements TestExecutionListener {
    private final Path reports;
    private TestPlan plan;

    /** For JUnit's service loader. Writes beside Failsafe's reports. */
    public SkippedClasses() {
        this(Path.of("target", "failsafe-reports"));
    }

    SkippedClasses(Path reports) {
        this.reports = reports;
    }

    @Override
    public void testPlanExecutionStarted(TestPlan started) {
        plan = started;
    }

    @Override
    public void executionFinished(TestIdentifier finished, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.ABORTED
                && finished.getSource().orElse(null) instanceof ClassSource source) {
            String reason = result.getThrowable().map(Throwable::getMessage).orElse("");
            write(source.getClassName(), plan.getChildren(finished).size(), reason);
        }
    }

    private void write(String className, int tests, String reason) {
        String test = "<testcase name=\"\" classname=\"" + className + "\">\n<skipped message=\""
                + XmlEscapers.xmlAttributeEscaper().escape(reason) + "\"/>\n</testcase>\n";
        try {
            Files.writeString(
                    Files.createTempFile(Files.createDirectories(reports), "TEST-" + className + "-", ".xml"),
                    "<testsuite tests=\"" + tests + "\" skipped=\"" + tests + "\">\n" + test.repeat(tests)
                            + "</testsuite>\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

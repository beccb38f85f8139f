package io.heliograph.core.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * Writes a server's log on a thread of its own, so that no other thread waits for whatever reads the output. A line is
 * dropped if the queue is full, or if the write fails. Logback's {@code AsyncAppender} would count neither case.
 *
 * <p>Threads: any.
 */
public final class LogOutput extends UnsynchronizedAppenderBase<ILoggingEvent> {

    /** Name of the logger whose lines are dropped last, and whose loss is a problem. */
    public static final String AUDIT = "io.heliograph.audit";

    /** Other lines can fill only half of the queue. */
    static final int MAX_QUEUED_BYTES = 4 << 20;

    private static final Duration MAX_FLUSH = Duration.ofSeconds(2);

    /** How long a lost audit line is reported. */
    private static final Duration NOTICE = Duration.ofHours(1);

    private static final LogOutput OF_PROCESS =
            new LogOutput(new FileOutputStream(FileDescriptor.err), InstantSource.system());

    private final OutputStream out;
    private final InstantSource clock;
    private final Executor writer = Executors.newSingleThreadExecutor(new DefaultThreadFactory("log-output", true));
    private volatile Encoder<ILoggingEvent> encoder = new LineEncoder();

    private int queuedBytes;
    private long droppedOther;
    private long droppedAudit;
    private long announced;
    private Instant lastAuditLoss = Instant.EPOCH;

    LogOutput(OutputStream out, InstantSource clock) {
        this.out = out;
        this.clock = clock;
    }

    /** The standard error of this process. It gets no log events before {@link #replaceConsole}. */
    public static LogOutput ofProcess() {
        return OF_PROCESS;
    }

    /** Takes the place of the appender in {@code logback.xml}, which commands keep. */
    public void replaceConsole() {
        replaceConsole((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME));
    }

    void replaceConsole(Logger root) {
        if (root.getAppender("console") instanceof OutputStreamAppender<ILoggingEvent> console) {
            encoder = console.getEncoder();
            setContext(root.getLoggerContext());
            start();
            root.addAppender(this);
            root.detachAppender(console);
        }
    }

    Encoder<ILoggingEvent> encoder() {
        return encoder;
    }

    @Override
    protected void append(ILoggingEvent event) {
        byte[] line = encoder.encode(event);
        boolean isAudit = event.getLoggerName().equals(AUDIT);
        if (reserve(line.length, isAudit)) {
            writer.execute(() -> write(line, isAudit));
        }
    }

    private synchronized boolean reserve(int bytes, boolean isAudit) {
        if (queuedBytes + bytes > (isAudit ? MAX_QUEUED_BYTES : MAX_QUEUED_BYTES / 2)) {
            countDropped(isAudit);
            return false;
        }
        queuedBytes += bytes;
        return true;
    }

    private synchronized void countDropped(boolean isAudit) {
        if (isAudit) {
            droppedAudit++;
            lastAuditLoss = clock.instant();
        } else {
            droppedOther++;
        }
    }

    private void write(byte[] line, boolean isAudit) {
        boolean isWritten = tryWrite(line);
        if (!isWritten) {
            countDropped(isAudit);
        }
        long gap = release(line.length, isWritten);
        if (gap > 0) {
            LoggingEvent notice = new LoggingEvent();
            notice.setInstant(clock.instant());
            notice.setLevel(Level.WARN);
            notice.setLoggerName(LogOutput.class.getName());
            notice.setMessage("Dropped " + gap + " log lines, because the output did not accept them");
            tryWrite(encoder.encode(notice));
        }
    }

    /** Returns the number of dropped lines that the log should mention now, which is when it has caught up. */
    private synchronized long release(int bytes, boolean isWritten) {
        queuedBytes -= bytes;
        long gap = isWritten && queuedBytes == 0 ? droppedOther + droppedAudit - announced : 0;
        announced += gap;
        return gap;
    }

    private boolean tryWrite(byte[] line) {
        try {
            out.write(line);
            return true;
        } catch (IOException e) {
            return false; // the reader has gone, or the disk is full
        }
    }

    /** Writes the last words of the process as they are, after the queued lines. Waits as {@link #flush} does. */
    public void writeLast(String line) {
        writer.execute(() -> tryWrite((line + "\n").getBytes(StandardCharsets.UTF_8)));
        flush();
    }

    /** Waits until the queued lines are written, but at most two seconds. */
    public void flush() {
        CompletableFuture.supplyAsync(() -> true, writer)
                .completeOnTimeout(false, MAX_FLUSH.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Since the start of the process. */
    public synchronized long droppedAuditLines() {
        return droppedAudit;
    }

    /** Since the start of the process. */
    public synchronized long droppedOtherLines() {
        return droppedOther;
    }

    /** Present for an hour after the loss of an audit line. */
    public synchronized Optional<ActiveCondition> warning() {
        if (clock.instant().isAfter(lastAuditLoss.plus(NOTICE))) {
            return Optional.empty();
        }
        return Optional.of(ActiveCondition.of(
                Condition.AUDIT_LINES_LOST,
                "the node's output has not accepted " + droppedAudit + " of its audit lines, most recently at "
                        + lastAuditLoss.truncatedTo(ChronoUnit.SECONDS),
                Remedy.of("On its machine, repair what reads the node's output, such as journald or the container's"
                        + " log driver. The problem ends an hour after the last loss.")));
    }
}

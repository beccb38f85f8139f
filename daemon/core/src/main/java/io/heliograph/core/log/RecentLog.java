package io.heliograph.core.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Keeps the last log events in memory, for {@code heliograph debug}. It leaves out libraries and the levels below
 * {@code INFO}, which can quote whole requests.
 *
 * <p>Threads: any.
 */
public final class RecentLog extends AppenderBase<ILoggingEvent> {

    private static final String NAME = "recent";
    private static final int MAX_CHARACTERS = 256 * 1024;
    private static final int MAX_EVENT_CHARACTERS = 4_000;

    private final Deque<String> lines = new ArrayDeque<>();
    private int characters;

    RecentLog() {}

    /** Returns the log of this process, which records from the first call on. */
    public static synchronized RecentLog ofProcess() {
        Logger logger = (Logger) LoggerFactory.getLogger("io.heliograph");
        if (logger.getAppender(NAME) instanceof RecentLog existing) {
            return existing;
        }
        RecentLog log = new RecentLog();
        log.setName(NAME);
        log.setContext(logger.getLoggerContext());
        log.start();
        logger.addAppender(log);
        return log;
    }

    @Override
    protected synchronized void append(ILoggingEvent event) {
        if (!event.getLevel().isGreaterOrEqual(Level.INFO)) {
            return;
        }
        String line = TextLine.of(event).stripTrailing();
        if (line.length() > MAX_EVENT_CHARACTERS) {
            // between two words, because a part of a secret would not be recognized
            line = line.substring(0, line.lastIndexOf(' ', MAX_EVENT_CHARACTERS)) + " …";
        }
        lines.add(line);
        characters += line.length();
        while (characters > MAX_CHARACTERS) {
            characters -= lines.remove().length();
        }
    }

    /**
     * Returns the text of each event with its stack trace, the oldest first, and not redacted. The texts have at most
     * {@value #MAX_CHARACTERS} characters together.
     */
    public synchronized List<String> lines() {
        return List.copyOf(lines);
    }
}

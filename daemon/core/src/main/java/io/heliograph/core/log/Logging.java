package io.heliograph.core.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.Configuration.LogFormat;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Applies the section {@code log} of the configuration to the running process. Loggers without a configured level keep
 * that of {@code logback.xml}, which silences noisy libraries. Thread-safe.
 */
public final class Logging {

    private final LoggerContext context;
    private final Map<String, @Nullable Level> originalLevels = new HashMap<>();
    private final Set<String> changed = new HashSet<>();

    /**
     * @param context levels of this context must not be changed by anything else
     */
    Logging(LoggerContext context) {
        this.context = context;
        for (Logger logger : context.getLoggerList()) {
            originalLevels.put(logger.getName(), logger.getLevel());
        }
    }

    /** Logging of this process. Also starts its {@link RecentLog}. */
    public static Logging ofProcess() {
        RecentLog.ofProcess();
        return new Logging((LoggerContext) LoggerFactory.getILoggerFactory());
    }

    /** Replaces the levels and the format of the previous call. */
    public synchronized void apply(Configuration.Log log) {
        changed.forEach(name -> context.getLogger(name).setLevel(originalLevels.get(name)));
        changed.clear();
        context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)
                .setLevel(Level.valueOf(log.level().name()));
        log.levels().forEach((name, level) -> {
            context.getLogger(name).setLevel(Level.valueOf(level.name()));
            changed.add(name);
        });
        applyFormat(log.format());
    }

    private void applyFormat(LogFormat format) {
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        Iterator<Appender<ILoggingEvent>> appenders = root.iteratorForAppenders();
        while (appenders.hasNext()) {
            Appender<ILoggingEvent> appender = appenders.next();
            Encoder<ILoggingEvent> encoder = appender instanceof LogOutput output
                    ? output.encoder()
                    : appender instanceof OutputStreamAppender<ILoggingEvent> stream ? stream.getEncoder() : null;
            if (encoder instanceof LineEncoder lines) {
                lines.json(format == LogFormat.JSON);
            }
        }
    }
}

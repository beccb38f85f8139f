package io.heliograph.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;
import io.heliograph.core.config.Configuration.Log;
import io.heliograph.core.config.Configuration.LogFormat;
import io.heliograph.core.config.Configuration.LogLevel;
import io.heliograph.core.config.Defaults;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;

/** Changes levels and format of the server's own {@code logback.xml} at runtime. */
@Isolated("captures the log of the whole JVM")
class LoggingTest {

    private final LoggerContext context = new LoggerContext();
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private Logging logging;

    @BeforeEach
    void configure() throws Exception {
        context.setMDCAdapter(new LogbackMDCAdapter());
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(LoggingTest.class.getResource("/logback.xml"));
        ((OutputStreamAppender<ILoggingEvent>)
                        context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("console"))
                .setOutputStream(written);
        logging = new Logging(context);
    }

    private List<String> lines() {
        List<String> lines = written.toString(StandardCharsets.UTF_8).lines().toList();
        written.reset();
        return lines;
    }

    private Level level(String logger) {
        return context.getLogger(logger).getEffectiveLevel();
    }

    @Test
    void when_nothing_is_configured_then_the_levels_of_logback_xml_apply() {
        logging.apply(Defaults.LOG);
        assertThat(level("io.heliograph.daemon.http")).isEqualTo(Level.INFO);
        assertThat(level("io.atomix.raft")).isEqualTo(Level.OFF);
        context.getLogger("io.heliograph.daemon.A").info("hello");
        context.getLogger("io.heliograph.daemon.A").debug("no");
        assertThat(lines()).singleElement().asString().endsWith(" INFO  A hello");
    }

    @Test
    void when_configured_levels_are_removed_then_the_original_levels_apply() {
        logging.apply(new Log(
                LogLevel.WARN,
                Map.of("io.heliograph.daemon.http", LogLevel.TRACE, "io.atomix", LogLevel.DEBUG),
                LogFormat.TEXT));
        assertThat(level("io.heliograph.daemon")).isEqualTo(Level.WARN);
        assertThat(level("io.heliograph.daemon.http.Router")).isEqualTo(Level.TRACE);
        assertThat(level("io.atomix.raft")).isEqualTo(Level.DEBUG);
        assertThat(level("org.apache.curator")).isEqualTo(Level.OFF);

        logging.apply(new Log(LogLevel.ERROR, Map.of("io.atomix", LogLevel.ERROR), LogFormat.TEXT));
        assertThat(level("io.heliograph.daemon.http.Router")).isEqualTo(Level.ERROR);
        assertThat(level("io.atomix.raft")).isEqualTo(Level.ERROR);

        logging.apply(Defaults.LOG);
        assertThat(level("io.heliograph.daemon.http.Router")).isEqualTo(Level.INFO);
        assertThat(level("io.atomix.raft")).isEqualTo(Level.OFF);
    }

    @Test
    void when_a_level_is_configured_then_it_applies() {
        for (LogLevel each : LogLevel.values()) {
            logging.apply(new Log(each, Map.of(), LogFormat.TEXT));
            assertThat(level("some")).hasToString(each.name());
        }
    }

    @Test
    void when_the_server_has_replaced_the_console_then_the_format_still_changes() {
        ByteArrayOutputStream replaced = new ByteArrayOutputStream();
        LogOutput output = new LogOutput(replaced, InstantSource.system());
        output.replaceConsole(context.getLogger(Logger.ROOT_LOGGER_NAME));
        logging.apply(new Log(LogLevel.INFO, Map.of(), LogFormat.JSON));
        context.getLogger("io.heliograph.daemon.A").info("hello");
        output.flush();
        assertThat(replaced.toString(StandardCharsets.UTF_8)).startsWith("{").hasLineCount(1);
        assertThat(lines()).isEmpty();
    }

    @Test
    void when_the_format_changes_then_the_next_line_has_it() {
        Logger logger = context.getLogger("io.heliograph.daemon.A");
        logging.apply(new Log(LogLevel.INFO, Map.of(), LogFormat.JSON));
        logger.atInfo().addKeyValue("status", 200).log("hello");
        logging.apply(Defaults.LOG);
        logger.info("hello");
        assertThat(lines())
                .satisfiesExactly(
                        json -> assertThat(json)
                                .startsWith("{\"time\":\"20")
                                .endsWith("\"message\":\"hello\",\"fields\":{\"status\":200}}"),
                        text -> assertThat(text).endsWith(" INFO  A hello"));
    }
}

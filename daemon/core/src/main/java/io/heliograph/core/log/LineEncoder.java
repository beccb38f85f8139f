package io.heliograph.core.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import java.nio.charset.StandardCharsets;

/**
 * Logback encoder that writes each event as one line of text or JSON. Values in messages, such as aliases, addresses
 * and errors of stores, cannot forge lines or control a terminal.
 *
 * <p>Configured in {@code logback.xml}. The format can change at any time. Thread-safe.
 */
public final class LineEncoder extends EncoderBase<ILoggingEvent> {

    private static final byte[] EMPTY = {};

    private volatile boolean isJson;

    /** Switches between JSON and text. */
    void json(boolean enabled) {
        isJson = enabled;
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        return (isJson ? JsonLine.of(event) : TextLine.of(event)).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] headerBytes() {
        return EMPTY;
    }

    @Override
    public byte[] footerBytes() {
        return EMPTY;
    }
}

package io.heliograph.daemon.json;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.EnumNamingStrategies;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.function.Function;

/**
 * The daemon's JSON format, for HTTP responses and requests, messages between nodes, and notifications.
 *
 * <ul>
 *   <li>A record is an object with its components, in their order. Null is written, unless {@code @JsonInclude} omits it.
 *   <li>An enum constant is in kebab case: {@code certificate-expired}.
 *   <li>A {@link HostPort} is {@code host:port}, an {@link Instant} is ISO 8601 in UTC, and a {@link Revision} is a number.
 *   <li>Reading ignores unknown fields, because a newer node can send more.
 * </ul>
 *
 * <p>Threads: any. Loading this class is slow, so the client commands do not use it.
 */
public final class Json {

    public static final JsonMapper MAPPER = JsonMapper.builder()
            .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enumNamingStrategy(EnumNamingStrategies.KEBAB_CASE)
            .addModule(new SimpleModule()
                    .addSerializer(HostPort.class, ToStringSerializer.instance)
                    .addDeserializer(HostPort.class, parsing(HostPort::parse))
                    .addSerializer(Instant.class, ToStringSerializer.instance)
                    .addDeserializer(Instant.class, parsing(Instant::parse))
                    .addKeyDeserializer(HostPort.class, new HostPortKey()))
            .addMixIn(Revision.class, RevisionAsNumber.class)
            .build();

    private Json() {}

    /** Returns one line of JSON. */
    public static String write(Object value) {
        try {
            return MAPPER.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * @param json UTF-8
     * @throws UncheckedIOException if it is not a value of this type
     */
    public static <T> T read(byte[] json, TypeReference<T> type) {
        try {
            return MAPPER.readValue(json, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static <T> JsonDeserializer<T> parsing(Function<String, T> parse) {
        return new JsonDeserializer<>() {
            @Override
            public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
                return parse.apply(in.getText());
            }
        };
    }

    private interface RevisionAsNumber {
        @JsonValue
        long value();
    }

    private static final class HostPortKey extends KeyDeserializer {
        @Override
        public HostPort deserializeKey(String key, DeserializationContext context) {
            return HostPort.parse(key);
        }
    }
}

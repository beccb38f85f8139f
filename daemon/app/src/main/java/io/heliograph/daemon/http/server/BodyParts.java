package io.heliograph.daemon.http.server;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.POJONode;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Renders JSON that contains a {@link LazyList} part by part, so that only one part is in memory. Used by one thread
 * at a time.
 */
final class BodyParts implements Iterator<byte[]> {

    private static final int PART_CHARS = 32 * 1024;
    /** Estimate for the buffers of one response. */
    private static final int BUFFER_BYTES = 4 * PART_CHARS;
    /** Estimate for one element of a collection that was made for one response. */
    private static final int ELEMENT_BYTES = 256;

    private final StringWriter part = new StringWriter();
    private final JsonParser tokens;
    private final JsonGenerator generator;
    private final long heldBytes;

    private @Nullable Iterator<?> openList;
    private boolean isEnded;

    private BodyParts(JsonNode json, List<LazyList<?>> lists) throws IOException {
        tokens = json.traverse();
        generator = Json.MAPPER.createGenerator(part);
        heldBytes = BUFFER_BYTES
                + ELEMENT_BYTES * lists.stream().mapToLong(LazyList::copied).sum();
    }

    /** At least one part; a body without such a list has exactly one. */
    static Iterator<byte[]> of(ApiResponse response) {
        JsonNode json = response.content() instanceof ApiResponse.Tree tree ? tree.json() : NullNode.getInstance();
        List<LazyList<?>> lists = listsIn(json).toList();
        try {
            return lists.isEmpty()
                    ? List.of(response.body().getBytes(StandardCharsets.UTF_8)).iterator()
                    : new BodyParts(json, lists);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<LazyList<?>> listsIn(JsonNode json) {
        return json instanceof POJONode node && node.getPojo() instanceof LazyList<?> list
                ? Stream.of(list)
                : json.valueStream().flatMap(BodyParts::listsIn);
    }

    /** The memory that the parts still to come need until they are sent. */
    static long heldBytes(Iterator<byte[]> parts) {
        return parts instanceof BodyParts rest && rest.hasNext() ? rest.heldBytes : 0;
    }

    @Override
    public boolean hasNext() {
        return !isEnded;
    }

    @Override
    public byte[] next() {
        part.getBuffer().setLength(0);
        try {
            while (!isEnded && part.getBuffer().length() < PART_CHARS) {
                writeNext();
                generator.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return part.toString().getBytes(StandardCharsets.UTF_8);
    }

    private void writeNext() throws IOException {
        if (openList != null && openList.hasNext()) {
            generator.writeObject(openList.next());
        } else if (openList != null) {
            generator.writeEndArray();
            openList = null;
        } else if (tokens.nextToken() == JsonToken.VALUE_EMBEDDED_OBJECT) {
            generator.writeStartArray();
            openList = ((LazyList<?>) tokens.getEmbeddedObject()).elements();
        } else if (tokens.hasCurrentToken()) {
            generator.copyCurrentEvent(tokens);
        } else {
            isEnded = true;
        }
    }
}

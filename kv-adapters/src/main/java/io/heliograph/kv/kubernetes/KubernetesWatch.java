package io.heliograph.kv.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.http.AsyncBody;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.ErrorMessages;
import io.heliograph.kv.ReadBudget;
import io.heliograph.kv.ResumingWatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

/** Watches of the API server that end together. Source: "Kubernetes API Concepts", "Efficient detection of changes". */
final class KubernetesWatch implements ResumingWatch.Stream {

    /** A firewall can drop the idle connection of a watch unnoticed, so the watch is renewed after this time. */
    private static final Duration LIFETIME = Duration.ofMinutes(1);

    private final List<AsyncBody> watches = new CopyOnWriteArrayList<>();
    private final Deadline end = Deadline.in(LIFETIME);

    /**
     * @param listener gets each changed object, and whether it was deleted or has lost Heliograph's labels; must not
     *     block
     */
    <T extends HasMetadata> void add(KubernetesApi api, Class<T> type, BiConsumer<T, Boolean> listener)
            throws KubernetesApi.Failure {
        watches.add(api.watch(type, new Events<>(type, listener)));
    }

    @Override
    public Optional<String> failure() {
        return watches.stream()
                .map(AsyncBody::done)
                .filter(CompletableFuture::isDone)
                .findFirst()
                .map(done -> done.handle((unused, cause) ->
                                cause == null ? "the API server has ended it" : ErrorMessages.oneLine(cause))
                        .join());
    }

    @Override
    public boolean needsRenewal() {
        return end.hasPassed();
    }

    @Override
    public void close() {
        watches.forEach(AsyncBody::cancel);
    }

    /** Holds one event at a time. An exception ends the watch. */
    private static final class Events<T> implements AsyncBody.Consumer<List<ByteBuffer>> {
        private final Class<T> type;
        private final BiConsumer<T, Boolean> listener;
        private final ByteArrayOutputStream line = new ByteArrayOutputStream();

        Events(Class<T> type, BiConsumer<T, Boolean> listener) {
            this.type = type;
            this.listener = listener;
        }

        @Override
        public void consume(List<ByteBuffer> parts, AsyncBody source) throws IOException {
            for (ByteBuffer part : parts) {
                while (part.hasRemaining()) {
                    byte next = part.get();
                    line.write(next);
                    if (next == '\n' || line.size() > KubernetesApi.MAX_OBJECT_BYTES) {
                        report(line.toByteArray());
                        line.reset();
                    }
                }
            }
            source.consume();
        }

        private void report(byte[] json) throws IOException {
            if (!new ReadBudget(KubernetesApi.MAX_OBJECT_BYTES).takeJson(ByteBuffer.wrap(json))) {
                throw new IOException("an event exceeds the read limit");
            }
            JsonNode event = KubernetesApi.JSON.readTree(json);
            String action = event.path("type").asText();
            if (action.equals("ERROR")) {
                throw new IOException("the API server has ended it: "
                        + event.at("/object/message").asText());
            }
            listener.accept(KubernetesApi.JSON.treeToValue(event.path("object"), type), action.equals("DELETED"));
        }
    }
}

package io.heliograph.raft.net;

import io.heliograph.testing.FreePorts;
import io.heliograph.testing.Patience;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Opens networks on loopback. */
final class Net {

    /** For one request. */
    static final Duration TIMEOUT = Patience.seconds(5);

    /** For a test to wait until it fails. */
    static final Duration PATIENCE = Patience.seconds(20);

    private Net() {}

    static String freeAddress() throws IOException {
        return FreePorts.nextAddress();
    }

    /** Opens a network that responds to {@code who} with its id. */
    static MemberNetwork open(String id, String listen, Map<String, String> members) throws IOException {
        MemberNetwork network = MemberNetwork.open("test", id, listen, members, null);
        serveWho(network, id);
        return network;
    }

    static void serveWho(MemberNetwork network, String id) {
        network.serveAnyone("who", request -> CompletableFuture.completedFuture(id.getBytes(StandardCharsets.UTF_8)));
    }

    /** Asks for the id of the node at the address that {@code from} has for {@code member}. */
    static CompletableFuture<String> who(MemberNetwork from, String member) {
        return from.send(member, "who", new byte[0], TIMEOUT)
                .thenApply(response -> new String(response, StandardCharsets.UTF_8));
    }
}

package io.heliograph.it.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Sends many PUT requests at once, each on a connection of its own, with one thread for each server. The same code
 * calls the nodes and the Consuls, so that both have equally concurrent clients.
 */
final class Burst {
    private static final String OK = "HTTP/1.1 200";
    private static final String LENGTH = "Content-Length: ";

    record Put(URI uri, String json) {}

    /** One request, which is sent again until the server accepts it. */
    private final class Call {
        private final Put put;
        private @Nullable Socket socket;

        Call(Put put) {
            this.put = put;
        }

        Socket connect() throws IOException {
            if (socket == null) {
                socket = sockets.createSocket(put.uri().getHost(), put.uri().getPort());
                socket.setTcpNoDelay(true);
                socket.setSoTimeout(Math.toIntExact(Bench.TIMEOUT.toMillis()));
                if (socket instanceof SSLSocket tls) {
                    tls.startHandshake();
                }
            }
            return socket;
        }

        void send() throws IOException {
            String request = "PUT " + put.uri().getPath() + " HTTP/1.1\r\nHost: "
                    + put.uri().getAuthority() + "\r\n"
                    + headers + "Content-Type: application/json\r\nContent-Length: "
                    + put.json().length() + "\r\n\r\n" + put.json();
            connect().getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        }

        /** Returns the status line. As in a pool, the connection stays open for a retry, if the server allows that. */
        String receive() throws IOException {
            Socket used = connect();
            // each byte is one character, so that Content-Length counts characters
            var response =
                    new BufferedReader(new InputStreamReader(used.getInputStream(), StandardCharsets.ISO_8859_1));
            List<String> head =
                    response.lines().takeWhile(line -> !line.isEmpty()).toList();
            String status = head.isEmpty() ? "no response" : head.getFirst();
            Optional<String> length =
                    head.stream().filter(line -> line.startsWith(LENGTH)).findFirst();
            if (status.startsWith(OK) || length.isEmpty() || head.contains("Connection: close")) {
                socket = null;
                used.close();
            } else {
                long _ = response.skip(Long.parseLong(length.get().substring(LENGTH.length())));
            }
            return status;
        }
    }

    private interface Step {
        void run(List<Call> callsOfOneServer) throws IOException;
    }

    private final SocketFactory sockets;
    private final String headers;
    private final List<List<Call>> callsByServer;
    private final AtomicInteger refused = new AtomicInteger();

    /** Without TLS and token. */
    Burst(List<Put> puts) {
        this(puts, SocketFactory.getDefault(), "");
    }

    /** @param token empty for none */
    Burst(List<Put> puts, SocketFactory sockets, String token) {
        this.sockets = sockets;
        headers = token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n";
        callsByServer = new ArrayList<>(puts.stream()
                .map(Call::new)
                .collect(Collectors.groupingBy(call -> call.put.uri().getAuthority()))
                .values());
    }

    /** A publish for each of the first clusters. The nodes get equal shares. */
    static List<Put> publishes(List<URI> nodes, int clusters, String master) {
        List<Put> puts = new ArrayList<>();
        for (int i = 0; i < clusters; i++) {
            URI uri = nodes.get(i % nodes.size()).resolve("/v1/clusters/" + Bench.alias(i) + "/master");
            puts.add(new Put(uri, "{\"master\":\"" + master + "\"}"));
        }
        return puts;
    }

    /** Opens all connections, which {@link #send} would otherwise do. */
    void connect() {
        forEachServer(calls -> {
            for (Call call : calls) {
                call.connect();
            }
        });
    }

    /** Returns the seconds until the last request is accepted. */
    double send() {
        long started = System.nanoTime();
        forEachServer(calls -> {
            for (Call call : calls) {
                call.send();
            }
            Queue<Call> waiting = new ArrayDeque<>(calls);
            while (!waiting.isEmpty()) {
                Call call = waiting.remove();
                String status = call.receive();
                if (!status.startsWith(OK)) {
                    Bench.checkTimeout(started, call.put.uri() + " still gets " + status);
                    refused.incrementAndGet();
                    call.send();
                    waiting.add(call);
                }
            }
        });
        return Bench.seconds(started);
    }

    /** How often a request had to be repeated. */
    int refused() {
        return refused.get();
    }

    private void forEachServer(Step step) {
        Bench.inParallel(callsByServer.stream()
                .<Callable<Void>>map(calls -> () -> {
                    step.run(calls);
                    return null;
                })
                .toList());
    }
}

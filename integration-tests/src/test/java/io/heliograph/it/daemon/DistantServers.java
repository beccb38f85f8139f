package io.heliograph.it.daemon;

import io.heliograph.net.HostPort;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Relays to MySQL servers that delay the requests of one database user, who must log in without TLS, and count its
 * round trips. Unlike with {@link TcpRelay#slow}, requests that are sent together arrive together.
 */
public final class DistantServers implements AutoCloseable {

    private final String user;
    private final Duration roundTrip;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ScheduledExecutorService line = Executors.newSingleThreadScheduledExecutor();
    private final List<Closeable> sockets = new CopyOnWriteArrayList<>();
    private final List<Request> requests = new CopyOnWriteArrayList<>();

    /** What the user sent to a relay, at a value of {@link System#nanoTime}. */
    private record Request(int port, long nanos, String text) {}

    public DistantServers(String user, Duration roundTrip) {
        this.user = user;
        this.roundTrip = roundTrip;
    }

    /** Returns the address of a new relay to a server. */
    public String relayTo(String server) throws IOException {
        ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        sockets.add(listener);
        background(() -> {
            while (true) {
                Socket client = listener.accept();
                Socket target = new Socket(
                        listener.getInetAddress(), HostPort.parse(server).port());
                sockets.addAll(List.of(client, target));
                background(() -> forward(client, target, true));
                background(() -> forward(target, client, false));
            }
        });
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /**
     * The number of round trips through a relay from the latest occurrence of a statement to the next one of another,
     * both included.
     */
    public int roundTrips(String relay, String first, String last) {
        List<Request> sent = requests.stream()
                .filter(request -> request.port() == HostPort.parse(relay).port())
                .toList();
        int count = 0;
        long free = sent.stream()
                .filter(request -> request.text().contains(first))
                .mapToLong(Request::nanos)
                .max()
                .orElseThrow();
        for (Request request : sent) {
            if (request.nanos() >= free) {
                count++;
                free = request.nanos() + roundTrip.toNanos();
            }
            if (count > 0 && request.text().contains(last)) {
                return count;
            }
        }
        throw new AssertionError(last + " was not sent");
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a task fails only if its socket is closed
    private boolean forward(Socket from, Socket to, boolean isClient) throws IOException {
        to.setTcpNoDelay(true);
        InputStream in = from.getInputStream();
        byte[] buffer = new byte[16 * 1024];
        long delay = 0;
        try {
            boolean isLogin = isClient;
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                byte[] chunk = Arrays.copyOf(buffer, length);
                String text = new String(chunk, StandardCharsets.ISO_8859_1);
                if (isLogin && text.contains("\0" + user + "\0")) {
                    delay = roundTrip.toNanos();
                }
                isLogin = false;
                if (delay > 0) {
                    requests.add(new Request(from.getLocalPort(), System.nanoTime(), text));
                }
                line.schedule(() -> write(to, chunk), delay, TimeUnit.NANOSECONDS);
            }
        } finally {
            line.schedule(() -> TcpRelay.closeQuietly(to), delay, TimeUnit.NANOSECONDS);
        }
        return true;
    }

    private static boolean write(Socket to, byte[] chunk) throws IOException {
        to.getOutputStream().write(chunk);
        return true;
    }

    private void background(Callable<?> task) {
        threads.execute(() -> {
            try {
                task.call();
            } catch (Exception e) {
                // a socket or the relay is closed
            }
        });
    }

    @Override
    public void close() {
        sockets.forEach(TcpRelay::closeQuietly);
        threads.shutdownNow();
        line.shutdownNow();
    }
}

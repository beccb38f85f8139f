package io.heliograph.it.daemon;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Forwards TCP connections from one loopback port to another, and simulates network faults. */
public final class TcpRelay implements AutoCloseable {
    private enum State {
        OPEN,
        /** Forwards nothing, and drops new connections. */
        BLOCKED,
        /** Forwards nothing, and accepts new connections. */
        SILENT,
        CLOSED
    }

    private static final int CONNECT_MILLIS = 3_000;
    private static final int ACCEPT_MILLIS = 20;
    private static final int CHUNK = 16 * 1024;

    private final int targetPort;
    private final Duration roundTrip;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final FullBacklog backlog;
    private final Object lock = new Object();
    /** Remaining bytes in both directions until all connections are cut or frozen. */
    private final AtomicLong untilCut = new AtomicLong(Long.MAX_VALUE);

    private volatile boolean freezes;
    private volatile long bytesPerConnection = Long.MAX_VALUE;
    private volatile long responseDelayMillis;
    private volatile byte[] fixedResponse = {};
    private State state = State.OPEN;
    private boolean accepting;

    private TcpRelay(ServerSocket listener, int targetPort, Duration roundTrip) {
        this.roundTrip = roundTrip;
        this.targetPort = targetPort;
        this.backlog = new FullBacklog(listener);
    }

    /** Starts a relay between two ports of 127.0.0.1. A listen port of 0 selects a free one. */
    public static TcpRelay start(int listenPort, int targetPort) {
        return start(listenPort, targetPort, Duration.ZERO);
    }

    /** Starts a relay that delays each direction by half of the round-trip time, also after {@link #heal}. */
    static TcpRelay start(int listenPort, int targetPort, Duration roundTrip) {
        try {
            ServerSocket listener = new ServerSocket(listenPort, FullBacklog.SIZE, InetAddress.getLoopbackAddress());
            listener.setSoTimeout(ACCEPT_MILLIS);
            TcpRelay relay = new TcpRelay(listener, targetPort, roundTrip);
            relay.thread("accept", () -> relay.acceptAll(listener));
            return relay;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot listen on port " + listenPort, e);
        }
    }

    public int port() {
        return backlog.port();
    }

    /** Closes all connections and drops new ones, like a firewall. */
    public void cut() {
        block();
        closeSockets();
    }

    /** Keeps all connections silent and drops new ones, like a pulled cable. */
    public void freeze() {
        block();
    }

    /**
     * Closes all connections. New ones are accepted and stay silent, as with a process that hangs while the kernel
     * accepts. {@link #heal} closes them.
     */
    public void hang() {
        change(State.SILENT);
        closeSockets();
    }

    /** Cuts all connections once, after this many more bytes in both directions. New ones are accepted. */
    public void cutAfter(long bytes) {
        freezes = false;
        untilCut.set(bytes);
    }

    /** Does {@link #freeze} after this many more bytes in both directions. */
    public void freezeAfter(long bytes) {
        freezes = true;
        untilCut.set(bytes);
    }

    /** Whether the last {@link #cutAfter} or {@link #freezeAfter} has taken effect. */
    public boolean hasCut() {
        return untilCut.get() > Long.MAX_VALUE / 2;
    }

    /** Cuts each new connection after this many bytes in both directions. */
    public void cutEachAfter(long bytes) {
        bytesPerConnection = bytes;
    }

    /** Delays all data from the server. */
    public void slow(Duration delay) {
        responseDelayMillis = delay.toMillis();
    }

    /** Returns this response on every connection, without contacting the server, and closes it. */
    public void respondWith(String response) {
        fixedResponse = response.getBytes(StandardCharsets.UTF_8);
        closeSockets();
    }

    /** Ends all faults. Frozen connections continue. */
    public void heal() {
        untilCut.set(Long.MAX_VALUE);
        bytesPerConnection = Long.MAX_VALUE;
        responseDelayMillis = 0;
        fixedResponse = new byte[0];
        boolean wasSilent;
        synchronized (lock) {
            wasSilent = state == State.SILENT;
        }
        if (wasSilent) {
            closeSockets();
        }
        backlog.drain();
        change(State.OPEN);
    }

    @Override
    public void close() {
        change(State.CLOSED);
        backlog.close();
        closeSockets();
    }

    private void block() {
        synchronized (lock) {
            change(State.BLOCKED);
            while (accepting) {
                waitForChange();
            }
        }
        backlog.fill();
    }

    private void change(State next) {
        synchronized (lock) {
            if (state != State.CLOSED) {
                state = next;
                lock.notifyAll();
            }
        }
    }

    private void waitForChange() {
        try {
            lock.wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private void acceptAll(ServerSocket listener) {
        while (beginAccepting()) {
            try {
                Socket client = listener.accept();
                if (backlog.isFiller(client)) {
                    closeQuietly(client);
                } else {
                    sockets.add(client);
                    thread("connect", () -> serve(client));
                }
            } catch (SocketTimeoutException e) {
                // check whether the state has changed
            } catch (IOException e) {
                // the client has disconnected, or the relay is closed, which the loop condition detects
            } finally {
                endAccepting();
            }
        }
    }

    /** False when the relay is closed. */
    private boolean beginAccepting() {
        synchronized (lock) {
            while (state == State.BLOCKED) {
                waitForChange();
            }
            accepting = true;
            return state != State.CLOSED;
        }
    }

    private void endAccepting() {
        synchronized (lock) {
            accepting = false;
            lock.notifyAll();
        }
    }

    private void serve(Socket client) {
        Socket target = new Socket();
        try {
            awaitOpen();
            sockets.add(target);
            client.setTcpNoDelay(true);
            target.setTcpNoDelay(true);
            target.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort), CONNECT_MILLIS);
            if (fixedResponse.length > 0) {
                client.getInputStream().read();
                client.getOutputStream().write(fixedResponse);
                end(client, target);
                return;
            }
            AtomicLong own = new AtomicLong(bytesPerConnection);
            thread("responses", () -> pump(target, client, true, own));
            pump(client, target, false, own);
        } catch (IOException e) {
            reset(client);
            end(client, target);
        }
    }

    /**
     * Resets the connection when the server is not listening; a relay cannot refuse a connection that it has accepted.
     */
    private static void reset(Socket client) {
        try {
            client.setSoLinger(true, 0);
        } catch (IOException e) {
            // already closed
        }
    }

    /**
     * @param own remaining bytes of this connection in both directions
     */
    private void pump(Socket from, Socket to, boolean fromServer, AtomicLong own) {
        try {
            InputStream in = from.getInputStream();
            Chunks chunks = roundTrip.isZero() ? () -> read(in) : delayed(in);
            OutputStream out = to.getOutputStream();
            for (byte[] chunk = chunks.next(); chunk.length > 0; chunk = chunks.next()) {
                int length = chunk.length;
                awaitOpen();
                if (fromServer && responseDelayMillis > 0) {
                    TimeUnit.MILLISECONDS.sleep(responseDelayMillis);
                }
                long left = untilCut.addAndGet(-length) + length;
                long ownLeft = own.addAndGet(-length) + length;
                out.write(chunk, 0, (int) Math.min(length, Math.max(0, Math.min(left, ownLeft))));
                if (left <= length) {
                    untilCut.set(Long.MAX_VALUE);
                    if (freezes) {
                        change(State.BLOCKED);
                    } else {
                        closeSockets();
                    }
                }
                if (ownLeft <= length) {
                    return;
                }
            }
            awaitOpen();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            // one side is closed, so close the other
        } finally {
            end(from, to);
        }
    }

    private interface Chunks {
        /** Waits for data; returns none at the end of the stream. */
        byte[] next() throws IOException, InterruptedException;
    }

    private static byte[] read(InputStream in) throws IOException {
        byte[] buffer = new byte[CHUNK];
        return Arrays.copyOf(buffer, Math.max(0, in.read(buffer)));
    }

    /** Reads ahead on another thread, so that the delays of consecutive chunks do not add up. */
    private Chunks delayed(InputStream in) {
        BlockingQueue<Map.Entry<Long, byte[]>> inFlight = new LinkedBlockingQueue<>();
        thread("distance", () -> {
            try {
                for (byte[] chunk = read(in); chunk.length > 0; chunk = read(in)) {
                    inFlight.add(Map.entry(System.nanoTime(), chunk));
                }
            } catch (IOException e) {
                // a reset ends the stream, too
            }
            inFlight.add(Map.entry(System.nanoTime(), new byte[0]));
        });
        return () -> {
            Map.Entry<Long, byte[]> sent = inFlight.take();
            TimeUnit.NANOSECONDS.sleep(sent.getKey() + roundTrip.toNanos() / 2 - System.nanoTime());
            return sent.getValue();
        };
    }

    private void awaitOpen() {
        synchronized (lock) {
            while (state == State.BLOCKED || state == State.SILENT) {
                waitForChange();
            }
        }
    }

    private void end(Socket one, Socket other) {
        for (Socket socket : new Socket[] {one, other}) {
            sockets.remove(socket);
            closeQuietly(socket);
        }
    }

    private void closeSockets() {
        for (Socket socket : sockets) {
            sockets.remove(socket);
            closeQuietly(socket);
        }
    }

    static void closeQuietly(Closeable closeable) {
        try {
            closeable.close();
        } catch (IOException e) {
            // nothing left to do
        }
    }

    private void thread(String name, Runnable body) {
        Thread thread = new Thread(body, "relay-" + port() + "-" + name);
        thread.setDaemon(true);
        thread.start();
    }
}

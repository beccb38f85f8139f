package io.heliograph.it.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A process of {@link FakeDatabases}: serves a range of clusters over the MySQL protocol, on one thread. Reads lines of
 * the form {@code FIRST END ORDER [DC]} from standard input, and responds to each with a line. Ends with its input.
 */
final class FakeServerHost {

    /** Only the status query is longer, and its start identifies it. */
    static final int MAX_STATEMENT = 400;

    /** What the benchmark can do to a range of clusters. */
    enum Order {
        STOP_MASTER,
        /** The servers of a data centre send nothing more, and close no connection. */
        DARKEN,
        /** Promotes the first replica, and repoints the second. */
        PROMOTE,
        /** These two apply to the second replica. */
        STOP_REPLICATION,
        START_REPLICATION,
        /** Responds with the {@link FakeServer#acceptingNanos} of each cluster's new master. */
        REPORT,
        /** Responds with 1 for each cluster whose first master waits for ACKs, otherwise 0. */
        COUNT_SEMI_SYNC_MASTERS,
        /** Responds with the number of logins to each cluster's servers so far, without those of probes. */
        COUNT_LOGINS,
        /** Likewise for round trips after the login. Statements that arrive together are one round trip. */
        COUNT_ROUND_TRIPS,
        /** Responds with the number of round trips of probes to each cluster's servers so far. */
        COUNT_PROBE_ROUND_TRIPS,
        /** Responds with how many of those have asked for the readers of the binary log. */
        COUNT_LISTINGS
    }

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Map<String, FakeServer> servers = new ConcurrentHashMap<>();

    /** The port and the connections of each server; confined to the loop. */
    private final Map<FakeServer, Set<Channel>> channels = new HashMap<>();

    // by cluster; confined to the loop
    private final Map<Integer, Integer> logins = new HashMap<>();
    private final Map<Integer, Integer> roundTrips = new HashMap<>();

    private final Map<Integer, Integer> probeRoundTrips = new HashMap<>();
    private final Map<Integer, Integer> listings = new HashMap<>();

    private FakeServerHost() {}

    /** @param arguments the number of the first cluster, and that after the last */
    public static void main(String[] arguments) throws Exception {
        FakeServerHost host = new FakeServerHost();
        for (int cluster = Integer.parseInt(arguments[0]); cluster < Integer.parseInt(arguments[1]); cluster++) {
            for (int number = 1; number <= 3; number++) {
                host.start(cluster, number);
            }
        }
        System.out.println("ready");
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, ISO_8859_1));
        for (String line = orders.readLine(); line != null; line = orders.readLine()) {
            String[] words = line.split(" ", -1);
            System.out.println(host.loop
                    .submit(() -> IntStream.range(Integer.parseInt(words[0]), Integer.parseInt(words[1]))
                            .mapToObj(cluster ->
                                    host.carryOut(Order.valueOf(words[2]), cluster, words.length > 3 ? words[3] : ""))
                            .collect(Collectors.joining(" ")))
                    .get());
        }
        System.exit(0);
    }

    private FakeServer server(int cluster, int number) {
        return servers.get(FakeDatabases.host(cluster, number));
    }

    private void start(int cluster, int number) throws InterruptedException {
        String host = FakeDatabases.host(cluster, number);
        String uuid = String.format(Locale.ROOT, "00000000-0000-0000-%04d-%012d", number, cluster);
        FakeServer server = new FakeServer(host, uuid, number == 1 ? null : server(cluster, 1), servers::get);
        servers.put(host, server);
        Consumer<Channel> track = channel -> {
            channels.computeIfAbsent(server, unused -> new HashSet<>()).add(channel);
            channel.closeFuture().addListener(closed -> channels.get(server).remove(channel));
        };
        Channel port = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        track.accept(channel);
                        channel.pipeline()
                                .addLast(
                                        new LengthFieldBasedFrameDecoder(
                                                ByteOrder.LITTLE_ENDIAN, 1 << 20, 0, 3, 1, 0, true),
                                        new Session(cluster, server));
                    }
                })
                .bind(host, FakeServer.PORT)
                .sync()
                .channel();
        loop.execute(() -> track.accept(port));
    }

    private String carryOut(Order order, int cluster, String dataCentre) {
        switch (order) {
            case STOP_MASTER -> {
                server(cluster, 1).stop();
                List.copyOf(channels.get(server(cluster, 1))).forEach(Channel::close);
            }
            case DARKEN ->
                IntStream.rangeClosed(1, 3)
                        .filter(number ->
                                FakeDatabases.dataCentre(cluster, number).equals(dataCentre))
                        .forEach(number -> server(cluster, number).darken());
            case PROMOTE -> {
                server(cluster, 2).promote();
                server(cluster, 3).changeSource(server(cluster, 2));
            }
            case STOP_REPLICATION, START_REPLICATION ->
                server(cluster, 3).setReplicating(order == Order.START_REPLICATION);
            case COUNT_SEMI_SYNC_MASTERS -> {
                return server(cluster, 1).waitsForAcks() ? "1" : "0";
            }
            case COUNT_LOGINS -> {
                return logins.getOrDefault(cluster, 0).toString();
            }
            case COUNT_ROUND_TRIPS -> {
                return roundTrips.getOrDefault(cluster, 0).toString();
            }
            case COUNT_PROBE_ROUND_TRIPS -> {
                return probeRoundTrips.getOrDefault(cluster, 0).toString();
            }
            case COUNT_LISTINGS -> {
                return listings.getOrDefault(cluster, 0).toString();
            }
            case REPORT -> {
                return Long.toString(Math.max(
                        server(cluster, 2).acceptingNanos(), server(cluster, 3).acceptingNanos()));
            }
        }
        return "";
    }

    /** Accepts any login. The packets are those of the MySQL source documentation, "Client/Server Protocol". */
    private final class Session extends SimpleChannelInboundHandler<ByteBuf> {
        private static final int HEADER_BYTES = 4;
        private static final int COM_QUERY = 3;
        private static final int ALL_CAPABILITIES_BUT_TLS = 0xF7FF;

        private final int cluster;
        private final FakeServer server;

        private boolean isLoggedIn;
        private boolean hasStatement;

        /** Only the admin user's sessions change their settings. */
        private boolean isAdmin;

        private int sequence;

        Session(int cluster, FakeServer server) {
            this.cluster = cluster;
            this.server = server;
        }

        @Override
        public void channelActive(ChannelHandlerContext client) {
            if (server.isDark()) {
                return;
            }
            ByteBuf out = client.alloc().buffer();
            packet(out, greeting -> {
                greeting.writeByte(10).writeCharSequence("8.4.0\0", ISO_8859_1);
                greeting.writeIntLE(1).writeCharSequence("12345678\0", ISO_8859_1);
                greeting.writeShortLE(ALL_CAPABILITIES_BUT_TLS)
                        .writeByte(45)
                        .writeShortLE(2)
                        .writeShortLE(0x0008);
                greeting.writeByte(21)
                        .writeZero(10)
                        .writeCharSequence("123456789012\0mysql_native_password\0", ISO_8859_1);
            });
            client.writeAndFlush(out);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext client, ByteBuf message) {
            if (server.isDark()) {
                return;
            }
            if (server.isStopped() || (isLoggedIn && message.getByte(HEADER_BYTES) != COM_QUERY)) {
                client.close();
                return;
            }
            int length = Math.min(MAX_STATEMENT, message.readableBytes() - HEADER_BYTES - 1);
            String sql = isLoggedIn ? message.toString(HEADER_BYTES + 1, length, ISO_8859_1) : "";
            Map<String, String> row = isLoggedIn ? server.execute(sql) : null;
            if (!isAdmin && sql.startsWith("set session")) {
                isAdmin = true;
                logins.merge(cluster, 1, Integer::sum);
            }
            // no client waits for its session settings
            hasStatement |= isLoggedIn && !sql.startsWith("set session");
            if (!isAdmin && sql.startsWith(FakeServer.LISTING)) {
                listings.merge(cluster, 1, Integer::sum);
            }
            sequence = isLoggedIn ? 1 : 2;
            isLoggedIn = true;
            ByteBuf out = client.alloc().buffer(row == null ? 16 : 1024);
            if (row == null) {
                packet(out, ok -> ok.writeZero(3).writeShortLE(2).writeShortLE(0));
            } else {
                writeResult(out, row);
            }
            client.write(out);
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext client) {
            if (hasStatement) {
                (isAdmin ? roundTrips : probeRoundTrips).merge(cluster, 1, Integer::sum);
                hasStatement = false;
            }
            client.flush();
        }

        private void writeResult(ByteBuf out, Map<String, String> row) {
            Set<String> columns = row.isEmpty() ? Set.of("none") : row.keySet();
            packet(out, count -> count.writeByte(columns.size()));
            for (String name : columns) {
                // catalogue, schema, table and original table; name; original name; fixed-length fields
                packet(
                        out,
                        column -> text(text(column, "def").writeZero(3), name)
                                .writeByte(0)
                                .writeByte(12)
                                .writeZero(12));
            }
            packet(out, Session::end);
            if (!row.isEmpty()) {
                packet(out, values -> row.values().forEach(value -> text(values, value)));
            }
            packet(out, Session::end);
        }

        private void packet(ByteBuf out, Consumer<ByteBuf> payload) {
            int start = out.writerIndex();
            payload.accept(out.writeMediumLE(0).writeByte(sequence++));
            out.setMediumLE(start, out.writerIndex() - start - HEADER_BYTES);
        }

        private static void end(ByteBuf out) {
            out.writeByte(0xFE).writeZero(4);
        }

        private static ByteBuf text(ByteBuf out, String text) {
            if (text.length() < 251) {
                out.writeByte(text.length());
            } else {
                out.writeByte(0xFC).writeShortLE(text.length());
            }
            out.writeCharSequence(text, ISO_8859_1);
            return out;
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext client, Throwable cause) {
            client.close();
        }
    }
}

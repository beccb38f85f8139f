package io.heliograph.it.bench;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Thousands of MySQL servers, three for each cluster, of which the first is the master. They report only their identity and their
 * replication source. Each has a loopback address of its own.
 */
final class FakeDatabases implements AutoCloseable {

    private static final int PORT = 3306;

    private static final class Server {
        private final String uuid;
        private final @Nullable Channel port;
        private final ChannelGroup connections;
        private volatile @Nullable String source;
        private volatile boolean isStopped;
        private volatile boolean isReplicating = true;

        Server(String uuid, Channel port, ChannelGroup connections, @Nullable String source) {
            this.uuid = uuid;
            this.port = port;
            this.connections = connections;
            this.source = source;
        }
    }

    private final EventLoopGroup loop = new NioEventLoopGroup(1);
    private final Map<String, Server> servers = new LinkedHashMap<>();

    FakeDatabases(int clusters) throws InterruptedException {
        for (int cluster = 0; cluster < clusters; cluster++) {
            for (int number = 1; number <= 3; number++) {
                String host = host(cluster, number);
                ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
                Channel port = new ServerBootstrap()
                        .group(loop)
                        .channel(NioServerSocketChannel.class)
                        .option(ChannelOption.SO_REUSEADDR, true)
                        .childHandler(new ChannelInitializer<>() {
                            @Override
                            protected void initChannel(Channel channel) {
                                connections.add(channel);
                                channel.pipeline()
                                        .addLast(
                                                new LengthFieldBasedFrameDecoder(
                                                        ByteOrder.LITTLE_ENDIAN, 1 << 20, 0, 3, 1, 0, true),
                                                new Session(host));
                            }
                        })
                        .bind(host, PORT)
                        .sync()
                        .channel();
                servers.put(
                        host,
                        new Server(uuid(cluster, number), port, connections, number == 1 ? null : host(cluster, 1)));
            }
        }
    }

    static String host(int cluster, int number) {
        return "127." + (10 + number) + "." + cluster / 250 + "." + (1 + cluster % 250);
    }

    static String address(int cluster, int number) {
        return host(cluster, number) + ":" + PORT;
    }

    private static String uuid(int cluster, int number) {
        return String.format("00000000-0000-0000-%04d-%012d", number, cluster);
    }

    void stopMaster(int cluster) {
        Server master = servers.get(host(cluster, 1));
        master.isStopped = true;
        master.port.close();
        master.connections.close();
    }

    /** Starts or stops replication on the second replica. */
    void replicate(int cluster, boolean isReplicating) {
        servers.get(host(cluster, 3)).isReplicating = isReplicating;
    }

    /** Promotes the first replica. */
    void promote(int cluster) {
        servers.get(host(cluster, 2)).source = null;
        servers.get(host(cluster, 3)).source = host(cluster, 2);
    }

    /** Accepts any login, and answers the two queries of a node. */
    private final class Session extends SimpleChannelInboundHandler<ByteBuf> {
        private final String host;
        private boolean isLoggedIn;

        Session(String host) {
            this.host = host;
        }

        @Override
        public void channelActive(ChannelHandlerContext client) {
            send(
                    client,
                    0,
                    List.of(Unpooled.buffer()
                            .writeByte(10)
                            .writeBytes(bytes("8.4.0\0"))
                            .writeIntLE(1)
                            .writeBytes(bytes("12345678\0"))
                            .writeShortLE(0xFFFF)
                            .writeByte(45)
                            .writeShortLE(2)
                            .writeShortLE(0x0008)
                            .writeByte(21)
                            .writeZero(10)
                            .writeBytes(bytes("123456789012\0mysql_native_password\0"))));
        }

        @Override
        protected void channelRead0(ChannelHandlerContext client, ByteBuf message) {
            if (servers.get(host).isStopped) {
                client.close(); // accepted meanwhile
                return;
            }
            if (!isLoggedIn) {
                isLoggedIn = true;
                send(
                        client,
                        2,
                        List.of(Unpooled.buffer().writeZero(3).writeShortLE(2).writeShortLE(0)));
                return;
            }
            Server self = servers.get(host);
            String source = self.source;
            String query = message.toString(StandardCharsets.UTF_8);
            Map<String, String> row = new LinkedHashMap<>();
            if (query.contains("@@global.read_only")) {
                row.put("read_only", source == null ? "0" : "1");
                row.put("id", "1");
                row.put("version", "8.4.0");
                row.put("uuid", self.uuid);
                row.put("position", self.uuid.replaceFirst("-000.-(?=[0-9]*$)", "-0001-") + ":1-100");
                row.put("run", "1700000000");
                row.put("settings", "log_bin=ON log_replica_updates=ON gtid_mode=ON replica_net_timeout=4");
            } else if (source != null) {
                row.put("Source_UUID", servers.get(source).uuid);
                row.put("Source_Host", source);
                row.put("Source_Port", Integer.toString(PORT));
                row.put("Replica_IO_Running", self.isReplicating ? "Yes" : "No");
                row.put("Replica_SQL_Running", self.isReplicating ? "Yes" : "No");
                row.put("Seconds_Behind_Source", "0");
            }
            send(client, 1, result(row));
        }

        private List<ByteBuf> result(Map<String, String> row) {
            List<ByteBuf> packets = new ArrayList<>();
            if (row.isEmpty()) {
                row = Map.of("Source_Host", "");
                packets.addAll(columns(row));
            } else {
                packets.addAll(columns(row));
                ByteBuf values = Unpooled.buffer();
                row.values().forEach(value -> text(values, value));
                packets.add(values);
            }
            packets.add(end());
            return packets;
        }

        private List<ByteBuf> columns(Map<String, String> row) {
            List<ByteBuf> packets = new ArrayList<>(List.of(Unpooled.buffer().writeByte(row.size())));
            row.keySet().forEach(name -> {
                ByteBuf column = Unpooled.buffer();
                for (String each : List.of("def", "", "", "", name, name)) {
                    text(column, each);
                }
                packets.add(column.writeByte(12).writeZero(12));
            });
            packets.add(end());
            return packets;
        }

        private ByteBuf end() {
            return Unpooled.buffer().writeByte(0xFE).writeZero(4);
        }

        private void text(ByteBuf to, String text) {
            to.writeByte(text.length()).writeBytes(bytes(text));
        }

        private byte[] bytes(String text) {
            return text.getBytes(StandardCharsets.ISO_8859_1);
        }

        private void send(ChannelHandlerContext client, int firstNumber, List<ByteBuf> packets) {
            ByteBuf all = Unpooled.buffer();
            int number = firstNumber;
            for (ByteBuf packet : packets) {
                all.writeMediumLE(packet.readableBytes()).writeByte(number++).writeBytes(packet);
            }
            client.writeAndFlush(all);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext client, Throwable cause) {
            client.close();
        }
    }

    @Override
    public void close() {
        loop.shutdownGracefully();
    }
}

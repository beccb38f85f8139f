package io.heliograph.failover.db.client;

import com.google.common.hash.Hashing;
import io.heliograph.net.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of PostgreSQL: login, and simple queries (PostgreSQL documentation, "Frontend/Backend Protocol"). Only
 * a verified server gets the password itself.
 */
final class PostgresConnection extends SqlConnection {

    private static final int PROTOCOL = 3 << 16;
    private static final int TLS_REQUEST = 80877103;
    /** Limits the CPU time that a server can demand for SCRAM. */
    private static final int MAX_ITERATIONS = 100_000;

    private static final String SCRAM = "SCRAM-SHA-256";
    /** No channel binding, in Base64. */
    private static final String NO_BINDING = "c=biws";

    private boolean isTlsRequested;
    private @Nullable ServerError error;
    private String clientNonce = "";
    private byte[] serverSignature = new byte[0];

    PostgresConnection(HostPort server, boolean isLoopback, DatabaseLogin login) {
        super(server, isLoopback, login);
    }

    @Override
    public void channelActive(ChannelHandlerContext connected) throws Exception {
        super.channelActive(connected);
        if (login.tls() == null) {
            start(connected);
        } else {
            isTlsRequested = true;
            connected.writeAndFlush(connected.alloc().buffer().writeInt(8).writeInt(TLS_REQUEST));
        }
    }

    private void start(ChannelHandlerContext connected) {
        connected
                .pipeline()
                .addBefore(connected.name(), "messages", new LengthFieldBasedFrameDecoder(MAX_MESSAGE, 1, 4, -4, 0));
        byte[] parameters = utf8("user\0" + login.user() + "\0database\0postgres\0application_name\0heliograph\0\0");
        ByteBuf startup = connected.alloc().buffer().writeInt(2 * Integer.BYTES + parameters.length);
        connected.writeAndFlush(startup.writeInt(PROTOCOL).writeBytes(parameters));
    }

    private static void send(ChannelHandlerContext connected, char type, byte[]... parts) {
        ByteBuf message = connected.alloc().buffer().writeByte(type).writeInt(0);
        for (byte[] part : parts) {
            message.writeBytes(part);
        }
        connected.writeAndFlush(message.setInt(1, message.readableBytes() - 1)); // the length excludes the type
    }

    @Override
    void received(ChannelHandlerContext connected, ByteBuf message) throws ServerError {
        if (isTlsRequested) {
            isTlsRequested = false;
            // extra bytes may have been injected by a man in the middle (CVE-2021-23222)
            if (message.readableBytes() != 1) {
                throw new ServerError("an invalid response to the request for TLS");
            }
            ServerError refusal = refusalOfClearText("topology.postgresql");
            if (message.readByte() == 'S' && login.tls() != null) {
                startTls(connected, login.tls());
            } else if (refusal != null) {
                throw refusal;
            }
            start(connected);
            return;
        }
        int type = message.readByte();
        message.skipBytes(Integer.BYTES);
        switch (type) {
            case 'R' -> logIn(connected, message);
            case 'E' -> {
                error = error(message);
                if (!loggedIn.isDone()) {
                    throw error;
                }
            }
            case 'T' -> {
                columns.clear();
                for (int i = message.readUnsignedShort(); i > 0; i--) {
                    columns.add(readZeroTerminated(message));
                    message.skipBytes(18);
                }
            }
            case 'D' -> {
                Map<String, String> row = new HashMap<>();
                int count = message.readUnsignedShort();
                for (int i = 0; i < count; i++) {
                    int length = message.readInt();
                    if (length >= 0) {
                        row.put(columns.get(i), readText(message, length));
                    }
                }
                addRow(row);
            }
            case 'Z' -> {
                if (!loggedIn.complete(this)) {
                    ServerError ended = error;
                    error = null;
                    completeQuery(ended);
                }
            }
            default -> {
                // notices and settings
            }
        }
    }

    private void logIn(ChannelHandlerContext connected, ByteBuf message) throws ServerError {
        int method = message.readInt();
        switch (method) {
            case 0 -> {}
            case 3 -> {
                if (!login.has(DatabaseTls.Mode.VERIFIED)) {
                    throw new ServerError(
                            "the server requests the password, which needs TLS with topology.postgresql.ca");
                }
                send(connected, 'p', utf8(login.password()), new byte[1]);
            }
            case 5 -> {
                byte[] salt = new byte[4];
                message.readBytes(salt);
                String inner = md5(utf8(login.password()), utf8(login.user()));
                send(connected, 'p', utf8("md5" + md5(utf8(inner), salt)), new byte[1]);
            }
            case 10 -> startScram(connected, message);
            case 11 -> continueScram(connected, readRest(message));
            case 12 -> {
                if (!readRest(message).equals("v=" + Base64.getEncoder().encodeToString(serverSignature))) {
                    throw new ServerError("the server does not know the password of " + login.user());
                }
            }
            default -> throw new ServerError("unsupported login method " + method + "; use scram-sha-256");
        }
    }

    private static String md5(byte[]... parts) {
        return HexFormat.of().formatHex(digest("MD5", parts));
    }

    // ---- SCRAM-SHA-256 (RFC 5802, RFC 7677)

    private void startScram(ChannelHandlerContext connected, ByteBuf methods) throws ServerError {
        if (!readRest(methods).contains(SCRAM + "\0")) {
            throw new ServerError("the server does not offer " + SCRAM);
        }
        byte[] random = new byte[18];
        new SecureRandom().nextBytes(random);
        clientNonce = Base64.getEncoder().encodeToString(random);
        byte[] first = utf8("n,,n=,r=" + clientNonce);
        byte[] length = {0, 0, 0, (byte) first.length};
        send(connected, 'p', utf8(SCRAM + "\0"), length, first);
    }

    private void continueScram(ChannelHandlerContext connected, String challenge) throws ServerError {
        Map<Character, String> fields = new HashMap<>();
        for (String field : challenge.split(",")) {
            fields.put(field.charAt(0), field.substring(2));
        }
        String nonce = fields.getOrDefault('r', "");
        int iterations = Integer.parseInt(fields.getOrDefault('i', "0"));
        if (clientNonce.isEmpty() || !nonce.startsWith(clientNonce) || iterations < 1) {
            throw new ServerError("an invalid challenge");
        } else if (iterations > MAX_ITERATIONS) {
            throw new ServerError("the password has " + iterations + " SCRAM iterations; set it again with"
                    + " scram_iterations = " + MAX_ITERATIONS + " or less");
        }
        byte[] salt = Base64.getDecoder().decode(fields.getOrDefault('s', ""));
        String last = NO_BINDING + ",r=" + nonce;
        byte[] signed = utf8("n=,r=" + clientNonce + "," + challenge + "," + last);
        clientNonce = ""; // one challenge for each login
        // PBKDF2 is slow, and this event loop serves all servers
        CompletableFuture.supplyAsync(() -> salted(salt, iterations), Thread::startVirtualThread)
                .thenAcceptAsync(salted -> prove(connected, salted, signed, last), connected.executor())
                .exceptionally(failure -> {
                    connected.fireExceptionCaught(failure);
                    return null;
                });
    }

    private void prove(ChannelHandlerContext connected, byte[] salted, byte[] signed, String last) {
        byte[] clientKey = hmac(salted, utf8("Client Key"));
        byte[] proof = xor(hmac(digest("SHA-256", clientKey), signed), clientKey);
        serverSignature = hmac(hmac(salted, utf8("Server Key")), signed);
        send(connected, 'p', utf8(last + ",p=" + Base64.getEncoder().encodeToString(proof)));
    }

    private byte[] salted(byte[] salt, int iterations) {
        PBEKeySpec spec = new PBEKeySpec(SaslPrep.of(login.password()).toCharArray(), salt, iterations, 256);
        return compute(() -> SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                .generateSecret(spec)
                .getEncoded());
    }

    private static byte[] hmac(byte[] key, byte[] message) {
        return Hashing.hmacSha256(key).hashBytes(message).asBytes();
    }

    // ---- messages

    private static ServerError error(ByteBuf message) {
        String code = "";
        for (int field = message.readByte(); field != 0; field = message.readByte()) {
            String value = readZeroTerminated(message);
            code = field == 'C' ? value : code;
        }
        return ServerError.of(code);
    }

    @Override
    void sendQuery(ChannelHandlerContext connected, String sql) {
        send(connected, 'Q', utf8(sql), new byte[1]);
    }

    @Override
    void sendQuit(ChannelHandlerContext connected) {
        send(connected, 'X');
    }
}

package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Flavor;
import io.heliograph.kv.ServerText;
import io.heliograph.net.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of MySQL and MariaDB: login, queries with text results, and reading a binary log (MySQL Internals,
 * "Connection Phase" and "Command Phase"). Never sends a file, and sends the password only to a server that
 * {@link DatabaseLogin} trusts. No error message of the server leaves this class ({@link ServerText}).
 */
final class MySqlConnection extends SqlConnection {

    private static final int CLIENT_LONG_PASSWORD = 1;
    private static final int CLIENT_PROTOCOL_41 = 0x200;
    private static final int CLIENT_SSL = 0x800;
    private static final int CLIENT_SECURE_CONNECTION = 0x8000;
    private static final int CLIENT_PLUGIN_AUTH = 0x80000;
    private static final int FLAGS =
            CLIENT_LONG_PASSWORD | CLIENT_PROTOCOL_41 | CLIENT_SECURE_CONNECTION | CLIENT_PLUGIN_AUTH;

    private static final int UTF8MB4 = 45;
    private static final int SCRAMBLE = 20;
    private static final int FIRST_SCRAMBLE = 8;
    private static final int COM_QUIT = 1;
    private static final int COM_QUERY = 3;
    private static final int COM_BINLOG_DUMP = 0x12;
    /** The dump ends with the last log, instead of waiting for new events. */
    private static final int DUMP_NON_BLOCK = 1;
    /** MariaDB also sends the statement of each row event. MySQL takes the flag for a format of heartbeats. */
    private static final int DUMP_ANNOTATE_ROWS = 2;
    /** A packet with this many bytes continues in the next one. */
    private static final int FULL_PACKET = 0xFFFFFF;
    /** In bytes. Enough for a full packet, or for a list of about 100,000 binary logs. */
    private static final int LARGE_RESPONSE = 1 << 25;

    /** Maximum length of an EOF packet; a longer packet that starts with 0xFE is a row. */
    private static final int MAX_EOF = 8;

    private static final int OK = 0;
    private static final int MORE_DATA = 1;
    private static final int NULL_VALUE = 0xFB;
    private static final int EOF = 0xFE;
    private static final int ERROR = 0xFF;
    private static final int FULL_LOGIN = 4;
    private static final int REQUEST_KEY = 2;
    /** Maximum length of an RSA public key in PEM; a longer one would cost too much CPU time. */
    private static final int MAX_KEY = 2000;

    private static final String NATIVE = "mysql_native_password";
    private static final String SHA2 = "caching_sha2_password";

    /** MariaDB's methods that this client lacks, and for which an account often has an alternative. */
    private static final Set<String> SIGNING_METHODS = Set.of("client_ed25519", "parsec");

    /** In bytes. MariaDB takes an Ed25519 signature of another length for a broken handshake. */
    private static final int SIGNATURE = 64;

    /** Replaces the user's name in a login that lacks TLS. The server's log shows it. */
    private static final String USER_WITHOUT_TLS = "heliograph_needs_tls";

    /** How long a server has to end a login that has already failed. */
    private static final Duration ABANDONED_LOGIN = Duration.ofSeconds(2);

    /** MySQL pretends that an unknown user has a random plugin, and 8.4 does not load {@value #NATIVE}. */
    private static final String PLUGIN_NOT_LOADED = "1524";
    /** The user is unknown, its password is wrong, or no account matches the host. */
    private static final Set<String> DENIALS = Set.of("1045", "1698", "1130", PLUGIN_NOT_LOADED);
    /** The last quoted word of these errors is the client. One with a wildcard must not end up in an account. */
    private static final Pattern CLIENT = Pattern.compile("'([A-Za-z0-9.:-]{1,255})'[^']*+$");

    /** Every probe sends these four kilobytes. */
    private static final byte[] ENCODED_STATUS_QUERY = utf8(StatusQueries.MYSQL_STATUS);

    private enum Step {
        GREETING,
        LOGIN,
        IDLE,
        COLUMN_COUNT,
        COLUMNS,
        ROWS,
        EVENT,
        REST_OF_EVENT
    }

    /** Receives the events of a binary log on Netty's thread. While it blocks, nothing more is read. */
    interface EventSink {
        /**
         * @param part an event, or up to 16 MiB of one; valid only during the call
         * @param isFirst whether the event begins with this part
         * @return false to end the dump
         */
        boolean accept(ByteBuf part, boolean isFirst) throws ServerError, IOException;
    }

    private Step step = Step.GREETING;
    /** The server's authentication nonce. */
    private byte[] scramble = {};

    private long missingColumns;
    private boolean isKeyRequested;

    /** Why the login fails, unless the server switches to a supported method. */
    private @Nullable ServerError unsupportedMethod;

    private EventSink events = (part, isFirst) -> false;

    MySqlConnection(HostPort server, boolean isLoopback, DatabaseLogin login) {
        super(server, isLoopback, login);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        added.pipeline().addFirst(packets(MAX_MESSAGE));
    }

    private static LengthFieldBasedFrameDecoder packets(int maxBytes) {
        return new LengthFieldBasedFrameDecoder(ByteOrder.LITTLE_ENDIAN, maxBytes, 0, 3, 1, 0, true);
    }

    private static void send(ChannelHandlerContext connected, int sequence, ByteBuf payload) {
        ByteBuf header = connected.alloc().buffer(4);
        header.writeMediumLE(payload.readableBytes()).writeByte(sequence);
        connected.write(header);
        connected.writeAndFlush(payload);
    }

    @Override
    void received(ChannelHandlerContext connected, ByteBuf message) throws ServerError, IOException {
        boolean isFull = message.readUnsignedMediumLE() == FULL_PACKET;
        int sequence = message.readUnsignedByte();
        if (step == Step.REST_OF_EVENT) { // any first byte is data
            passEvent(message, false, isFull);
            return;
        }
        int first = message.getUnsignedByte(message.readerIndex());
        if (first == ERROR) {
            ServerError error =
                    ServerError.of(Integer.toString(message.skipBytes(1).readUnsignedShortLE()));
            if (step == Step.LOGIN && unsupportedMethod != null) {
                throw unsupportedMethod;
            } else if (step == Step.GREETING || step == Step.LOGIN) {
                throw DENIALS.contains(error.code())
                        ? denial(connected, error.code(), ServerText.error(error.code()), readRest(message))
                        : error;
            }
            endQuery(error);
            return;
        }
        switch (step) {
            case GREETING -> greeted(connected, sequence, message);
            case LOGIN -> logIn(connected, sequence, message);
            case COLUMN_COUNT -> {
                if (first == NULL_VALUE) {
                    throw new ServerError("the server requests a file");
                }
                missingColumns = readLength(message);
                step = Step.COLUMNS;
                if (missingColumns == 0) {
                    endQuery(null);
                }
            }
            case COLUMNS -> {
                if (missingColumns-- > 0) {
                    for (int i = 0; i < 4; i++) {
                        message.skipBytes(Math.toIntExact(readLength(message))); // skipped, because decoding is costly
                    }
                    columns.add(readField(message));
                } else {
                    step = Step.ROWS; // after the packet that ends the columns
                }
            }
            case ROWS -> {
                if (first == EOF && message.readableBytes() <= MAX_EOF) {
                    endQuery(null);
                    return;
                }
                Map<String, String> row = new HashMap<>(2 * columns.size());
                for (String column : columns) {
                    if (message.getUnsignedByte(message.readerIndex()) == NULL_VALUE) {
                        message.skipBytes(1);
                    } else {
                        row.put(column, readField(message));
                    }
                }
                ReplicationErrors.redact(row);
                addRow(row);
            }
            case EVENT -> {
                if (first == OK) {
                    passEvent(message.skipBytes(1), true, isFull);
                } else if (first == EOF) {
                    endQuery(null);
                } else {
                    throw new ServerError("an unexpected packet");
                }
            }
            case IDLE, REST_OF_EVENT -> throw new ServerError("an unexpected packet");
        }
    }

    /**
     * @param text the server's message, which names the flavour if there was no handshake
     */
    private ServerError denial(ChannelHandlerContext connected, String code, String message, String text) {
        Matcher named = CLIENT.matcher(text);
        String client = !code.equals(PLUGIN_NOT_LOADED) && named.find()
                ? named.group(1)
                : connected.channel().localAddress() instanceof InetSocketAddress local
                        ? NetUtil.toAddressString(local.getAddress())
                        : "localhost";
        Flavor flavor = Flavor.of(version.isEmpty() ? Flavor.of(text).product() : version);
        return new ServerError(code, message, new ServerError.Denial(login.user(), client, flavor));
    }

    private void endQuery(@Nullable ServerError error) {
        completeQuery(error);
        step = awaitsResponse() ? Step.COLUMN_COUNT : Step.IDLE;
    }

    private void greeted(ChannelHandlerContext connected, int sequence, ByteBuf message) throws ServerError {
        if (message.readUnsignedByte() != 10) {
            throw new ServerError("no MySQL server, or one with an unknown protocol");
        }
        greeted.complete(null);
        version = ServerText.name(readZeroTerminated(message));
        message.skipBytes(Integer.BYTES);
        scramble = new byte[SCRAMBLE];
        message.readBytes(scramble, 0, FIRST_SCRAMBLE);
        message.skipBytes(1);
        int capabilities = message.readUnsignedShortLE();
        message.skipBytes(3);
        capabilities |= message.readUnsignedShortLE() << 16;
        int scrambleLength = message.readUnsignedByte();
        message.skipBytes(10);
        int second = Math.max(13, scrambleLength - FIRST_SCRAMBLE);
        message.readBytes(scramble, FIRST_SCRAMBLE, SCRAMBLE - FIRST_SCRAMBLE);
        message.skipBytes(second - (SCRAMBLE - FIRST_SCRAMBLE));
        String method = message.isReadable() ? readZeroTerminated(message) : NATIVE;
        int flags = FLAGS;
        int next = sequence + 1;
        ServerError refusal = refusalOfClearText("topology.mysql");
        lacksTls = (capabilities & CLIENT_SSL) == 0;
        if (login.tls() != null && !lacksTls) {
            flags |= CLIENT_SSL;
            send(connected, next++, header(connected, flags));
            startTls(connected, login.tls());
        } else if (refusal != null) {
            abandon(connected, refusal);
        }
        // the server sends an AuthSwitchRequest if it needs another plugin
        String known = method.equals(SHA2) ? SHA2 : NATIVE;
        byte[] proof = proof(known);
        ByteBuf response = header(connected, flags);
        response.writeBytes(utf8(loggedIn.isDone() ? USER_WITHOUT_TLS : login.user()))
                .writeByte(0);
        response.writeByte(proof.length).writeBytes(proof);
        response.writeBytes(utf8(known)).writeByte(0);
        step = Step.LOGIN;
        send(connected, next, response);
    }

    private static ByteBuf header(ChannelHandlerContext connected, int flags) {
        return connected
                .alloc()
                .buffer()
                .writeIntLE(flags)
                .writeIntLE(MAX_MESSAGE)
                .writeByte(UTF8MB4)
                .writeZero(23);
    }

    private void logIn(ChannelHandlerContext connected, int sequence, ByteBuf message) throws ServerError {
        int first = message.readUnsignedByte();
        switch (first) {
            case OK -> {
                step = Step.IDLE;
                if (!loggedIn.complete(this)) {
                    close(); // an anonymous account has accepted an abandoned login
                }
            }
            case EOF ->
                send(connected, sequence + 1, connected.alloc().buffer().writeBytes(switchMethod(connected, message)));
            case MORE_DATA -> {
                int next = message.getUnsignedByte(message.readerIndex());
                if (next == FULL_LOGIN) {
                    send(connected, sequence + 1, connected.alloc().buffer().writeBytes(fullLogin(connected)));
                } else if (next == '-' && isKeyRequested && message.readableBytes() < MAX_KEY) {
                    isKeyRequested = false; // one key for each login
                    byte[] encrypted = encryptedPassword(readRest(message));
                    send(connected, sequence + 1, connected.alloc().buffer().writeBytes(encrypted));
                }
                // otherwise fast authentication succeeded and an OK packet follows; a protocol violation gets no
                // response
            }
            default -> {}
        }
    }

    /** The response to an AuthSwitchRequest. */
    private byte[] switchMethod(ChannelHandlerContext connected, ByteBuf request) {
        String method = readZeroTerminated(request);
        if (method.equals(NATIVE) || method.equals(SHA2)) {
            unsupportedMethod = null;
            request.readBytes(scramble);
            return proof(method);
        }
        // MySQL hides that a user is unknown by requesting a random method
        String cause = Flavor.of(version).hasUniqueId()
                ? "user " + login.user() + " does not exist for the address of this node, or logs in with "
                        + ServerText.name(method) + " instead of " + SHA2 + " or " + NATIVE
                : "login with " + ServerText.name(method) + " is not supported; use " + NATIVE
                        + ", which can be the account's second method";
        unsupportedMethod = denial(connected, "", cause, "");
        if (SIGNING_METHODS.contains(method)) {
            return new byte[SIGNATURE]; // MariaDB rejects it, and tries the account's next method
        }
        abandon(connected, unsupportedMethod);
        return new byte[1];
    }

    /** The response to a request of {@value #SHA2} for the password itself. */
    private byte[] fullLogin(ChannelHandlerContext connected) {
        if (!login.has(DatabaseTls.Mode.VERIFIED) && !login.trustsKeys()) {
            abandon(
                    connected,
                    new ServerError("the server requests the password, but its identity is unverified: set"
                            + " topology.mysql.ca, or trust-server-keys in a trusted network"));
        }
        if (loggedIn.isDone()) {
            return new byte[1];
        }
        isKeyRequested = transport() != LastLogins.Transport.TLS;
        return isKeyRequested ? new byte[] {REQUEST_KEY} : utf8(login.password() + "\0");
    }

    /**
     * Fails the login, but lets it run to its end with an empty password. A server counts a connection that ends
     * earlier towards {@code max_connect_errors}, and soon blocks this node (MySQL manual, "DNS Lookups and the Host
     * Cache"). It does not count a wrong password.
     */
    private void abandon(ChannelHandlerContext connected, ServerError cause) {
        if (loggedIn.completeExceptionally(cause)) {
            connected.executor().schedule(() -> connected.close(), ABANDONED_LOGIN.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /**
     * @param key the server's public key in PEM
     */
    private byte[] encryptedPassword(String key) throws ServerError {
        byte[] password = xor(utf8(login.password() + "\0"), scramble);
        try {
            byte[] der = Base64.getMimeDecoder().decode(key.replaceAll("-----[A-Z ]+-----", ""));
            Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPWithSHA-1AndMGF1Padding");
            cipher.init(Cipher.ENCRYPT_MODE, KeyFactory.getInstance("RSA").generatePublic(new X509EncodedKeySpec(der)));
            return cipher.doFinal(password);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new ServerError("the server's public key cannot be used: " + e.getMessage());
        }
    }

    /** The authentication response: the password's hash, scrambled with the server's nonce. None once it has failed. */
    private byte[] proof(String method) {
        if (login.password().isEmpty() || loggedIn.isDone()) {
            return new byte[0];
        }
        String algorithm = method.equals(SHA2) ? "SHA-256" : "SHA-1";
        byte[] once = digest(algorithm, utf8(login.password()));
        byte[] twice = digest(algorithm, once);
        byte[] mask = method.equals(SHA2) ? digest(algorithm, twice, scramble) : digest(algorithm, scramble, twice);
        return xor(once, mask);
    }

    private static String readField(ByteBuf message) {
        return readText(message, Math.toIntExact(readLength(message)));
    }

    /** Reads a "length-encoded integer". */
    private static long readLength(ByteBuf message) {
        int first = message.readUnsignedByte();
        return switch (first) {
            case 0xFC -> message.readUnsignedShortLE();
            case 0xFD -> message.readUnsignedMediumLE();
            case 0xFE -> message.readLongLE();
            default -> first;
        };
    }

    @Override
    void sendQuery(ChannelHandlerContext connected, String sql) {
        step = step == Step.IDLE ? Step.COLUMN_COUNT : step;
        byte[] text = sql.equals(StatusQueries.MYSQL_STATUS) ? ENCODED_STATUS_QUERY : utf8(sql);
        ByteBuf packet = connected.alloc().buffer(text.length + 5);
        connected.write(packet.writeMediumLE(text.length + 1)
                .writeByte(0)
                .writeByte(COM_QUERY)
                .writeBytes(text));
    }

    @Override
    void sendQuit(ChannelHandlerContext connected) {
        send(connected, 0, connected.alloc().buffer(1).writeByte(COM_QUIT));
    }

    // ---- binary logs. These methods take far more memory than a probe, so a node's own process must not call them.

    /** Runs {@code SHOW BINARY LOGS}; otherwise as {@link #query}. */
    CompletableFuture<List<Map<String, String>>> listBinaryLogs() {
        return request(connected -> {
            allow(LARGE_RESPONSE);
            sendQuery(connected, "show binary logs");
        });
    }

    /**
     * Reads the events of a binary log, and of the following ones (MySQL Internals, "COM_BINLOG_DUMP"). No query may be
     * running, and none can follow.
     *
     * @return completes after the last event that the server has or the sink wants; fails like {@link #query}, or with
     *     the sink's exception
     */
    CompletableFuture<?> dump(String log, EventSink sink) {
        return request(connected -> {
            connected.pipeline().replace(LengthFieldBasedFrameDecoder.class, "full packets", packets(LARGE_RESPONSE));
            allow(LARGE_RESPONSE);
            events = sink;
            step = Step.EVENT;
            ByteBuf command = connected.alloc().buffer().writeByte(COM_BINLOG_DUMP);
            command.writeIntLE(BinlogEvent.FIRST_POSITION).writeShortLE(DUMP_NON_BLOCK | DUMP_ANNOTATE_ROWS);
            command.writeIntLE(0); // any other server_id would disconnect the replica that has it
            send(connected, 0, command.writeBytes(utf8(log)));
        });
    }

    private void passEvent(ByteBuf part, boolean isFirst, boolean continues) throws ServerError, IOException {
        allow(LARGE_RESPONSE);
        step = Step.IDLE; // if the sink throws, it does not get the packets that are already buffered
        if (events.accept(part, isFirst)) {
            step = continues ? Step.REST_OF_EVENT : Step.EVENT;
        } else {
            endQuery(null);
        }
    }
}

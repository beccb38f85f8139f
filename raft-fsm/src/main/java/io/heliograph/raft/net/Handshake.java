package io.heliograph.raft.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges protocol version, group name and node id, first thing on every connection; the connecting side sends first.
 * Rejects a peer of another protocol version or group, an unexpected node, and a peer that takes too long. The
 * accepting side tells the peer the reason.
 */
final class Handshake extends ChannelInboundHandlerAdapter {

    /** The connecting or the accepting side. Called on the channel's thread. */
    interface Callbacks {

        /** Whether this node opened the connection. */
        boolean isConnecting();

        /** Returns the reason to reject this peer, or null to accept it. */
        @Nullable
        String rejectionReason(String peer, Channel channel);

        /** Replaces the handshake by the handler for requests or responses. */
        void completed(String peer, ChannelHandlerContext context);

        /**
         * Called at most once, instead of {@link #completed}. The connection is closed afterwards.
         *
         * @param peer id of the peer, empty if not received
         */
        void failed(String peer, Channel channel, Throwable reason);
    }

    /** Nodes with different versions never exchange messages. */
    static final long PROTOCOL_VERSION = 2;

    /** Timeout for the whole handshake, including the TLS handshake. */
    static final long TIMEOUT_MILLIS = 2000;

    /** Time for a rejected peer to read the reason before the connection is closed. */
    private static final long REJECTION_MILLIS = 500;

    private final Frame hello;
    private final String groupName;
    private final Callbacks callbacks;
    private @Nullable Future<?> timeout;
    private String peer = "";
    private boolean finished;

    Handshake(String groupName, String self, Callbacks callbacks) {
        this.hello = new Frame(Frame.Kind.HELLO, PROTOCOL_VERSION, groupName, self.getBytes(StandardCharsets.UTF_8));
        this.groupName = groupName;
        this.callbacks = callbacks;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        timeout = context.executor()
                .schedule(
                        () -> reject(context, new IOException("handshake timed out after " + TIMEOUT_MILLIS + " ms")),
                        TIMEOUT_MILLIS,
                        TimeUnit.MILLISECONDS);
        if (callbacks.isConnecting()) {
            context.writeAndFlush(hello);
        }
        context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (finished) {
            return;
        }
        String reason = rejectionReason(context, (Frame) message);
        if (reason != null) {
            reject(context, new IOException(reason));
            return;
        }
        finish();
        if (!callbacks.isConnecting()) {
            context.writeAndFlush(hello);
        }
        context.pipeline().get(Frame.Codec.class).handshakeCompleted();
        callbacks.completed(peer, context);
    }

    private @Nullable String rejectionReason(ChannelHandlerContext context, Frame frame) {
        if (callbacks.isConnecting() && frame.kind == Frame.Kind.FAILURE) {
            return "it rejected this node: " + PeerErrors.sanitize(frame.payloadText());
        }
        if (frame.kind != Frame.Kind.HELLO) {
            return "it did not start with a handshake";
        }
        peer = PeerErrors.sanitize(frame.payloadText());
        if (frame.id != PROTOCOL_VERSION) {
            return "protocol versions " + frame.id + " and " + PROTOCOL_VERSION
                    + " are incompatible; run the same version of heliograph on both nodes";
        }
        if (!frame.subject.equals(groupName)) {
            // do not reveal this node's group name: the peer is not authenticated
            return "it belongs to another group, '" + PeerErrors.sanitize(frame.subject) + "'";
        }
        return callbacks.rejectionReason(peer, context.channel());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        reject(context, new EOFException("it closed the connection"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        reject(context, cause);
    }

    private void finish() {
        finished = true;
        if (timeout != null) {
            timeout.cancel(false);
        }
    }

    private void reject(ChannelHandlerContext context, Throwable reason) {
        if (finished) {
            return;
        }
        finish();
        callbacks.failed(peer, context.channel(), reason);
        if (callbacks.isConnecting() || !canWrite(context)) {
            context.close();
        } else {
            context.writeAndFlush(Frame.failure(0, PeerErrors.message(reason)))
                    .addListener(ChannelFutureListener.CLOSE);
            // the write never completes if the peer does not read
            context.executor().schedule(() -> context.close(), REJECTION_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Before the TLS handshake is complete, a write would wait for it, possibly without end. */
    private static boolean canWrite(ChannelHandlerContext context) {
        SslHandler tls = context.pipeline().get(SslHandler.class);
        return context.channel().isActive()
                && (tls == null || tls.handshakeFuture().isSuccess());
    }
}

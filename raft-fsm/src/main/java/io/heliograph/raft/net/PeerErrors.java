package io.heliograph.raft.net;

import com.google.common.base.Throwables;
import io.heliograph.kv.ErrorMessages;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXReason;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Error messages about a peer, for operators. "it" in a message is the peer. */
final class PeerErrors {

    private static final int MAX_LENGTH = 300;

    private PeerErrors() {}

    /** Makes text from a peer safe to log: one line of limited length. */
    static String sanitize(String text) {
        String cut = text.length() <= MAX_LENGTH ? text : text.substring(0, MAX_LENGTH) + "…";
        return cut.replaceAll("\\p{Cntrl}", "?");
    }

    /** Whether the connection was lost, for example because the peer stopped. */
    static boolean isConnectionLoss(Throwable cause) {
        return cause instanceof SocketException
                || cause instanceof ClosedChannelException
                || (cause instanceof IOException && "Connection reset by peer".equals(cause.getMessage()));
    }

    /** One line that describes the error. */
    static String message(Throwable cause) {
        for (Throwable at : Throwables.getCausalChain(cause)) {
            String known = known(at);
            if (known != null) {
                return known;
            }
        }
        Throwable shown = cause instanceof DecoderException && cause.getCause() != null ? cause.getCause() : cause;
        return sanitize(shown.getMessage() == null ? ErrorMessages.kindOf(shown) : shown.getMessage());
    }

    /** Whether the certificate is not signed by a trusted CA, including the case of another CA with the same name. */
    static boolean isUntrusted(Throwable cause) {
        return cause instanceof CertPathBuilderException
                || (cause instanceof CertPathValidatorException invalid
                        && (invalid.getReason() == BasicReason.INVALID_SIGNATURE
                                || invalid.getReason() == PKIXReason.NO_TRUST_ANCHOR));
    }

    private static @Nullable String known(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof CertificateExpiredException) {
            return "its certificate has expired (" + sanitize(message) + ")";
        }
        if (cause instanceof CertificateNotYetValidException) {
            return "its certificate is not valid yet (" + sanitize(message) + "); are both clocks right?";
        }
        if (isUntrusted(cause)) {
            return "its certificate is not signed by a CA in raft.tls.ca";
        }
        if (cause instanceof CertificateException && message.startsWith("No ")) {
            return "its certificate is for another host: " + sanitize(message);
        }
        if (cause instanceof NotSslRecordException) {
            return "it does not use TLS; set raft.tls on that node";
        }
        if (cause instanceof SSLException && message.contains("Empty ")) {
            return "it sent no certificate signed by a CA in raft.tls.ca";
        }
        if (cause instanceof SSLException && message.contains("fatal alert: ")) {
            String alert = message.substring(message.indexOf("fatal alert: ") + "fatal alert: ".length());
            return "it does not accept this node's certificate or TLS settings (alert " + sanitize(alert)
                    + "); see its log";
        }
        return null;
    }
}

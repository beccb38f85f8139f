package io.heliograph.daemon.node;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports to systemd, if it started this node, through {@code systemd-notify}: Java has no Unix datagram sockets. */
public final class Systemd {

    private static final Logger LOG = LoggerFactory.getLogger(Systemd.class);

    /** Reports that this node accepts requests, which lets {@code systemctl start} return. */
    public static void ready() {
        send("--ready");
    }

    /** Sets the text that {@code systemctl status} shows. */
    static void status(String text) {
        send("--status=" + text);
    }

    /** Whether systemd has started this node. */
    static boolean isInUse() {
        return System.getenv("NOTIFY_SOCKET") != null;
    }

    private static void send(String argument) {
        if (isInUse()) {
            try {
                new ProcessBuilder("systemd-notify", argument).inheritIO().start();
            } catch (IOException e) {
                LOG.warn("Cannot notify systemd; it stops a node that does not report readiness: {}", e.getMessage());
            }
        }
    }

    private Systemd() {}
}

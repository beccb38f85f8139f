package io.heliograph.daemon.node;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Messages to systemd, if it has started this node. Java cannot send the datagram itself. */
public final class Systemd {

    private static final Logger LOG = LoggerFactory.getLogger(Systemd.class);

    /** Lets {@code systemctl start} return: this node accepts requests. */
    public static void ready() {
        send("--ready");
    }

    /** Shown by {@code systemctl status}. */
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
                LOG.warn("Cannot notify systemd, which ends nodes that never do: {}", e.getMessage());
            }
        }
    }

    private Systemd() {}
}

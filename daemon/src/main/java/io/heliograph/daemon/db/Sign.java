package io.heliograph.daemon.db;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What nodes that cannot reach each other leave on a master with self-fencing. It is an SQL comment at the start of the global variable {@code
 * init_replica} or {@code init_slave}: that has no effect, is not written to the binary log, and ends with the server's process.
 */
public sealed interface Sign {

    Sign NONE = new None();
    Sign SELF_FENCED = new SelfFenced();

    /** Matches the comment of any sign, in Java and in SQL. */
    Pattern COMMENT = Pattern.compile("^/[*] heliograph: (self-fenced|lease ([0-9]{1,18})) [*]/");

    /** The comment; empty for {@link #NONE}. */
    String comment();

    record None() implements Sign {
        @Override
        public String comment() {
            return "";
        }
    }

    /** A node without a quorum has made this process read-only, or was about to. */
    record SelfFenced() implements Sign {
        @Override
        public String comment() {
            return "/* heliograph: self-fenced */";
        }
    }

    /**
     * A leader has read the master, and then confirmed its quorum. A late statement proves no more than that, and neither does one from a leader
     * that no longer gets responses.
     *
     * @param readAt the {@link ServerStatus#clockMillis} of that read
     */
    record Lease(long readAt) implements Sign {
        @Override
        public String comment() {
            return "/* heliograph: lease " + readAt + " */";
        }
    }

    /** @param variable the value of the variable, or its beginning */
    static Sign parse(String variable) {
        Matcher comment = COMMENT.matcher(variable);
        if (!comment.find()) {
            return NONE;
        }
        return comment.group(2) == null ? SELF_FENCED : new Lease(Long.parseLong(comment.group(2)));
    }
}

package io.heliograph.command.failover;

import java.util.Locale;

/** Which replicas send semi-sync ACKs. Compare the durability policy {@code cross_cell} of Vitess. */
public enum AcksFrom {
    /** Those outside the master's data centre. Each commit waits for a distant round trip. */
    OTHER_DATA_CENTRE,
    /** Also those beside the master. The loss of their data centre then gets no automatic failover. */
    ANY;

    /** The name in the CLI and the API, such as {@code other-data-centre}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

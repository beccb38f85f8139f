package io.heliograph.core.condition;

import io.heliograph.core.condition.Condition.Severity;

/** What a problem means for applications, the worst first. It decides the problem's severity. */
public enum Impact {
    NO_WRITES(Severity.CRITICAL, "Applications cannot write."),
    WRITES_HANG(Severity.CRITICAL, "Applications can read, but their writes hang."),
    WRONG_MASTER(Severity.CRITICAL, "Applications can connect to a server that is not the master."),
    NO_MASTER_FOUND(Severity.CRITICAL, "Applications that look the master up get no address."),
    OTHER_DATA(Severity.CRITICAL, "Applications that use this server may work on incomplete data."),
    WRITES_LOST(Severity.CRITICAL, "A client writes to a server that is not the master. Those writes are lost."),
    NO_CONNECTIONS(Severity.CRITICAL, "Applications cannot open new connections to the master."),
    UNKNOWN(Severity.CRITICAL, "The nodes cannot tell whether applications can write."),
    ONE_COPY(Severity.CRITICAL, "Applications can write, but their newest writes exist only on the master."),
    ONE_DATA_CENTRE(
            Severity.CRITICAL, "Applications can write, but their newest writes may exist in only one data centre."),
    NO_NEW_MASTERS(Severity.CRITICAL, "Applications keep their current masters. They would not learn of a new one."),
    MISSING_WRITES(Severity.CRITICAL, "Writes that applications saw succeed may be missing on the master."),
    BRIEF_OUTAGE(Severity.WARNING, "Writes fail until the new master is writable."),
    DOUBTFUL_MASTER(Severity.WARNING, "If the master has really changed, applications still connect to the old one."),
    STRAY_WRITES(Severity.WARNING, "Any write to this server would be missing on the master."),
    UNRELIABLE_LOOKUP(
            Severity.WARNING, "Applications in that data centre may get a wrong address for a master, or none."),
    LATE_MASTERS(Severity.WARNING, "Applications in that data centre may not learn of a new master."),
    STALE_READS(Severity.WARNING, "Reads from this server can fail, or return other data than the master has."),
    OLD_REPLICA_LIST(
            Severity.WARNING, "Applications in that data centre may read from the wrong replicas, or from none."),
    NO_FAILOVER(Severity.WARNING, "If the master failed, applications might have to wait for an operator."),
    NONE_YET(Severity.WARNING, "This does not affect applications yet."),
    NONE(Severity.OK, "Applications work as intended.");

    private final Severity severity;
    private final String sentence;

    Impact(Severity severity, String sentence) {
        this.severity = severity;
        this.sentence = sentence;
    }

    public Severity severity() {
        return severity;
    }

    public String sentence() {
        return sentence;
    }
}

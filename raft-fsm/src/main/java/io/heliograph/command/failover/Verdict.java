package io.heliograph.command.failover;

/**
 * Whether a server has the data of its cluster. {@code Divergence} in the daemon decides that, and the log keeps the
 * result. GTID sets are in MySQL's notation, with {@code DOMAIN-SERVER_ID} as the origin on MariaDB.
 */
public sealed interface Verdict {

    Verdict CONSISTENT = new Consistent();

    /** The transactions that the server may hold although they are not part of the cluster's history; may be empty. */
    String gtids();

    /** Whether the server can have data that its GTID set does not show. */
    boolean hasUnknownData();

    /** Turns {@link Cause#ACCEPTED_TRANSACTIONS} back into errant transactions. */
    Verdict withoutRepair();

    /** No comparison has found a difference. The published master is always consistent. */
    record Consistent() implements Verdict {

        @Override
        public String gtids() {
            return "";
        }

        @Override
        public boolean hasUnknownData() {
            return false;
        }

        @Override
        public Verdict withoutRepair() {
            return this;
        }
    }

    /**
     * The server has missed a change of master, or the discovery of errant transactions. It is neither promoted nor
     * copied until it has been compared with a live master.
     */
    record Unchecked(String gtids) implements Verdict {

        @Override
        public boolean hasUnknownData() {
            return false;
        }

        @Override
        public Verdict withoutRepair() {
            return this;
        }
    }

    /** Only a rebuild or the operator ends this verdict, because reused GTIDs can hide the difference later. */
    record Diverged(Cause cause, String gtids) implements Verdict {

        @Override
        public boolean hasUnknownData() {
            return cause != Cause.ERRANT_TRANSACTIONS
                    && cause != Cause.SKIPPED_TRANSACTIONS
                    && cause != Cause.ACCEPTED_TRANSACTIONS;
        }

        /** Other GTIDs cancel a repair, because the operator has not seen them. */
        public Diverged withGtids(String next) {
            return next.equals(gtids) ? this : new Diverged(withoutRepair().cause, next);
        }

        @Override
        public Diverged withoutRepair() {
            return cause == Cause.ACCEPTED_TRANSACTIONS ? new Diverged(Cause.ERRANT_TRANSACTIONS, gtids) : this;
        }
    }

    /** Why a server has diverged. */
    enum Cause {
        ERRANT_TRANSACTIONS,
        /** It lacks transactions that have its own id, and a replica skips those. */
        SKIPPED_TRANSACTIONS,
        /** It has had the master's id, or a server with this verdict was promoted. Equal GTIDs prove nothing. */
        DUPLICATE_ID,
        /** The group was restored from a snapshot in which the server was incomplete. Its data is unknown. */
        RESTORED_GROUP,
        /** Its donor diverged during the copy. On MariaDB, a copy does not list the errant transactions that it has. */
        DIVERGED_DONOR,
        /** The operator has accepted exactly these errant transactions. The leader has yet to finish their repair. */
        ACCEPTED_TRANSACTIONS
    }
}

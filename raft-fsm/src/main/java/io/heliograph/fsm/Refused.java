package io.heliograph.fsm;

import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/** The command was rejected, and has changed no key. Each record is one cause, with the values that explain it. */
public sealed interface Refused extends CommandResult {

    /** The class of the cause, which determines the HTTP status. */
    Reason reason();

    /** One line for the operator. The state machine never calls this. */
    String message();

    /** The current master for {@link Reason#UNEXPECTED_MASTER} and {@link Reason#OLD_GENERATION}, otherwise null. */
    default @Nullable HostPort actual() {
        return null;
    }

    /** A later request has written something else about the same subject. See {@link LatestWrites}. */
    record Superseded() implements Refused {
        @Override
        public Reason reason() {
            return Reason.SUPERSEDED;
        }

        @Override
        public String message() {
            return "this request was delayed, and would undo a later change; check the current state before you repeat it";
        }
    }

    /** No cluster has this alias. */
    record UnknownCluster(String alias) implements Refused {
        @Override
        public Reason reason() {
            return Reason.UNKNOWN_CLUSTER;
        }

        @Override
        public String message() {
            return "no cluster has the alias '" + alias + "'";
        }
    }

    /** Another cluster has the new alias. */
    record AliasInUse(String alias) implements Refused {
        @Override
        public Reason reason() {
            return Reason.KEY_IN_USE;
        }

        @Override
        public String message() {
            return "the alias '" + alias + "' is that of another cluster";
        }
    }

    /** The cluster has changed since the command was proposed. */
    record ClusterChanged(String alias) implements Refused {
        @Override
        public Reason reason() {
            return Reason.CONCURRENT_CHANGE;
        }

        @Override
        public String message() {
            return "the cluster '" + alias
                    + "' changed while this request was being checked; see heliograph cluster show " + alias
                    + ", then try again";
        }
    }

    /** The master is not the expected one. */
    record UnexpectedMaster(String alias, HostPort actual, HostPort expected) implements Refused {
        @Override
        public Reason reason() {
            return Reason.UNEXPECTED_MASTER;
        }

        @Override
        public String message() {
            return "the master of '" + alias + "' is " + actual + ", not " + expected;
        }
    }

    /** The cluster has a master of this higher generation. The rejection is recorded in its {@link Tenure}. */
    record OldGeneration(String alias, long generation, HostPort actual) implements Refused {
        @Override
        public Reason reason() {
            return Reason.OLD_GENERATION;
        }

        @Override
        public String message() {
            return "'" + alias + "' already got a master of generation " + generation + "; its master is " + actual;
        }
    }

    /** A switchover is demoting the master. */
    record SwitchoverRunning(String alias, HostPort actual, HostPort candidate) implements Refused {
        @Override
        public Reason reason() {
            return Reason.UNEXPECTED_MASTER;
        }

        @Override
        public String message() {
            return "a switchover of '" + alias + "' is running, from " + actual + " to " + candidate
                    + "; try again in a few seconds";
        }
    }

    /** The reparent is not as the dry run of an abort has shown it. */
    record ReparentAdvanced(String alias) implements Refused {
        @Override
        public Reason reason() {
            return Reason.CONCURRENT_CHANGE;
        }

        @Override
        public String message() {
            return "nothing was aborted: the switchover or failover of '" + alias
                    + "' has advanced since the dry run, or another one has begun";
        }
    }

    /** The server is being rebuilt. */
    record RebuildRunning(String alias, HostPort server) implements Refused {
        @Override
        public Reason reason() {
            return Reason.OUT_OF_SERVICE;
        }

        @Override
        public String message() {
            return server + " is being rebuilt; wait for that, or run heliograph abort " + alias + " " + server;
        }
    }

    /** A clone that is no longer wanted may still be running on the server. */
    record CloneAbandoned(HostPort server) implements Refused {
        @Override
        public Reason reason() {
            return Reason.OUT_OF_SERVICE;
        }

        @Override
        public String message() {
            return server
                    + " is incomplete, and a clone may still be erasing it; the leader stops that as soon as it reaches the server";
        }
    }

    /** A rebuild of the server has not finished. */
    record ServerIncomplete(String alias, HostPort server) implements Refused {
        @Override
        public Reason reason() {
            return Reason.OUT_OF_SERVICE;
        }

        @Override
        public String message() {
            return server
                    + " is incomplete, because its rebuild did not finish; rebuild it or, if you have checked its data, run heliograph unsafe accept-data "
                    + alias + " " + server;
        }
    }

    /** Without this replica, too few would send ACKs. */
    record LastAckSender(HostPort server) implements Refused {
        @Override
        public Reason reason() {
            return Reason.OUT_OF_SERVICE;
        }

        @Override
        public String message() {
            return "without " + server + ", too few replicas would send ACKs, so writes would stop or have only one"
                    + " copy; bring another replica back first, or add --force";
        }
    }

    /** The key does not exist. */
    record UnknownKey(String key) implements Refused {
        @Override
        public Reason reason() {
            return Reason.UNKNOWN_KEY;
        }

        @Override
        public String message() {
            return "there is no key '" + key + "'";
        }
    }

    /** The key to delete belongs to a cluster. */
    record KeyOfCluster(String key, String alias) implements Refused {
        @Override
        public Reason reason() {
            return Reason.KEY_IN_USE;
        }

        @Override
        public String message() {
            return "key '" + key + "' belongs to the cluster '" + alias + "'; delete the cluster instead";
        }
    }

    /** The key to set or delete is a {@link ReplicaList}. */
    record KeyOfReplicaList(String key) implements Refused {
        @Override
        public Reason reason() {
            return Reason.KEY_IN_USE;
        }

        @Override
        public String message() {
            return "key '" + key + "' is a replica list, which Heliograph maintains; to delete it, run heliograph"
                    + " cluster configure " + DesiredState.aliasIn(key) + " --no-publish-replicas";
        }
    }

    /** The key to set is only a part of a write set. */
    record PartialWrite(String key, String head) implements Refused {
        @Override
        public Reason reason() {
            return Reason.KEY_IN_USE;
        }

        @Override
        public String message() {
            return "key '" + key + "' is one of the keys of '" + head + "', which change only together";
        }
    }

    /** The key to delete is not the head of its write set. */
    record PartialDeletion(String key, String head) implements Refused {
        @Override
        public Reason reason() {
            return Reason.KEY_IN_USE;
        }

        @Override
        public String message() {
            return "key '" + key + "' is one of the keys of '" + head + "'; delete '" + head + "' instead";
        }
    }

    /** No token has this name. */
    record UnknownToken(String name) implements Refused {
        @Override
        public Reason reason() {
            return Reason.UNKNOWN_TOKEN;
        }

        @Override
        public String message() {
            return "there is no token '" + name + "'";
        }
    }

    /** A different token has this name. */
    record TokenExists(String name) implements Refused {
        @Override
        public Reason reason() {
            return Reason.TOKEN_REFUSED;
        }

        @Override
        public String message() {
            return "there is a token '" + name + "'; revoke it first, or choose another name";
        }
    }

    /** There is no room for another token. */
    record TooManyTokens(int count) implements Refused {
        @Override
        public Reason reason() {
            return Reason.TOKEN_REFUSED;
        }

        @Override
        public String message() {
            return "there are " + count + " tokens; revoke some first";
        }
    }

    /** Without this token, no caller could create another one. */
    record LastAdminToken(String name) implements Refused {
        @Override
        public Reason reason() {
            return Reason.TOKEN_REFUSED;
        }

        @Override
        public String message() {
            return "'" + name + "' is the only token that can always create others; create another one first";
        }
    }
}

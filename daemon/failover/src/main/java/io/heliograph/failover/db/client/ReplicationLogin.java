package io.heliograph.failover.db.client;

/**
 * The credentials that replicas use at a new master.
 *
 * @param user a database user with the {@code REPLICATION SLAVE} privilege on each server
 */
public record ReplicationLogin(String user, String password) {
    /** Omits the password. */
    @Override
    public String toString() {
        return "ReplicationLogin[user=" + user + "]";
    }
}

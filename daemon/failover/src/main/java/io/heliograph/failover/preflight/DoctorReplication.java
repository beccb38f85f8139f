package io.heliograph.failover.preflight;

import static io.heliograph.failover.db.client.ServerRequest.outcomeOf;

import io.heliograph.command.failover.AddressRange;
import io.heliograph.failover.db.Outcome;
import io.heliograph.failover.db.ServerNeeds.Account;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.SourceTls;
import io.heliograph.failover.db.client.ReplicationAccounts;
import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.failover.db.client.ReplicationTest;
import io.heliograph.failover.model.Checklist.Need;
import io.heliograph.failover.model.Checklist.State;
import io.heliograph.failover.preflight.NodeLogins.Logins;
import io.heliograph.failover.runtime.LiveController.User;
import io.heliograph.net.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Checks that each server can log in to the others as the replication user. */
final class DoctorReplication {

    private static final List<String> REPLICATION = List.of("replication slave");

    private final Examination exam;
    private final PreflightServers connections;

    DoctorReplication(Examination exam, PreflightServers connections) {
        this.exam = exam;
        this.connections = connections;
    }

    /**
     * Only the master can test the password: on a replica, a second channel would disturb the first. For a replica,
     * this only looks its account up on the master.
     */
    void check(@Nullable ReplicationLogin login) {
        Logins node = exam.nodes.get(exam.self);
        if (login == null || node == null) {
            return;
        }
        boolean isInUse = exam.queryMaster(connections, admin -> () -> admin.hasReplicaWithUser(login.user()))
                .orElse(false);
        Outcome<ReplicationTest> test = testReplication();
        boolean isSkipped = test.result()
                .filter(result -> result.result() == ReplicationTest.Result.SKIPPED)
                .isPresent();
        List<Account> accounts = new ArrayList<>();
        clientAddresses().forEach((server, addresses) -> {
            checkTranslation(server, addresses);
            if (addresses.isEmpty()) {
                exam.add(server, Need.SWITCHOVER, State.UNKNOWN, "its host name cannot be resolved");
                exam.needs(exam.master).gaps.add(server.host() + " cannot be resolved");
            }
            for (String address : addresses) {
                Account account = exam.account(node, User.REPLICATION, login.user(), address, false, REPLICATION);
                accounts.add(account);
                checkReplicationAccount(
                        server, account, server.equals(exam.master) && !isSkipped ? test : null, isInUse);
            }
        });
        exam.cluster
                .monitoring()
                .orElseThrow()
                .placement()
                .admitted()
                .forEach(range -> checkRange(
                        range,
                        exam.account(node, User.REPLICATION, login.user(), range.accountHost(), false, REPLICATION)));
        // a denial is listed unless a missing account explains it
        boolean isDenied = test.result()
                .filter(result -> result.result() == ReplicationTest.Result.ACCESS_DENIED
                        && exam.isListed(exam.master, result.message()))
                .isPresent();
        if (isDenied && isInUse) {
            exam.needs(exam.master)
                    .gaps
                    .add(
                            "replicas are logged in as " + login.user()
                                    + ", and a new password could lock them out: correct topology.replication, or name another user there");
        } else if (isDenied) {
            for (Account account : accounts) {
                exam.needs(exam.master)
                        .accounts
                        .add(exam.account(node, User.REPLICATION, account.user(), account.host(), true, REPLICATION));
            }
        }
    }

    /**
     * @param test the result of {@link #testReplication}; null for a replica, and if the test was skipped
     * @param isInUse whether replicas log in as this user; a new account could then hide theirs, so it must be
     *     known to be missing
     */
    private void checkReplicationAccount(
            HostPort server, Account account, @Nullable Outcome<ReplicationTest> test, boolean isInUse) {
        String subject = account.user() + " from " + account.host();
        ReplicationTest result = test == null ? null : test.value();
        if (result != null && result.isOk()) {
            exam.add(server, Need.SWITCHOVER, State.OK, subject + " can replicate");
            return;
        }
        Optional<Boolean> exists = exam.queryMaster(
                connections, admin -> () -> admin.replicationAccounts().exists(account.user(), server, account.host()));
        if (!exists.orElse(true)) {
            exam.add(server, Need.SWITCHOVER, State.MISSING, subject + " has no account that may replicate");
        } else if (result != null) {
            exam.add(server, Need.SWITCHOVER, State.MISSING, result.message());
        } else if (exists.isEmpty()) {
            exam.add(
                    server,
                    Need.SWITCHOVER,
                    State.UNKNOWN,
                    subject + " was not checked: the master's accounts cannot be listed");
        } else if (test != null) {
            exam.add(server, Need.SWITCHOVER, State.UNKNOWN, subject + " was not tested: " + test.message());
        } else {
            exam.add(server, Need.SWITCHOVER, State.OK, subject + " has an account");
        }
        if (!exists.orElse(isInUse)) {
            exam.needs(exam.master).accounts.add(account);
        }
    }

    /** A server that is admitted later must be able to replicate from any master, too. */
    private void checkRange(AddressRange range, Account account) {
        boolean isCovered = range.bounds().stream()
                .allMatch(bound -> exam.queryMaster(
                                connections,
                                admin -> () -> admin.replicationAccounts().exists(account.user(), bound, bound.host()))
                        .orElse(true));
        if (!isCovered) {
            exam.add(null, Need.SWITCHOVER, State.MISSING, account.user() + " has no account that covers " + range);
            exam.needs(exam.master).accounts.add(account);
        }
    }

    /** MariaDB knows a replica's dump thread only by its host. */
    private void checkTranslation(HostPort server, List<String> addresses) {
        List<String> own = ReplicationAccounts.clientAddresses(List.of(server), Set.of(), List.of())
                .getOrDefault(server, List.of());
        if (!addresses.equals(own)
                && connections
                        .get(exam.master)
                        .last()
                        .flavor()
                        .dumpThreadPrivileges()
                        .isEmpty()) {
            exam.add(
                    server,
                    Need.AUTO_FAILOVER,
                    State.WARNING,
                    "connects to the master from another address, as through NAT; if it goes silent, automatic"
                            + " failover is blocked for minutes, until the master drops its connection");
        }
    }

    private Map<HostPort, List<String>> clientAddresses() {
        ServerStatus master = connections.get(exam.master).last();
        return ReplicationAccounts.clientAddresses(
                exam.servers,
                exam.servers.stream()
                        .filter(server -> connections.get(server).last().receivesFrom(master))
                        .collect(Collectors.toSet()),
                exam.queryMaster(connections, admin -> admin.replicationAccounts()::replicaHosts)
                        .orElse(List.of()));
    }

    /** Tests whether the master could replicate from a replica. */
    private Outcome<ReplicationTest> testReplication() {
        List<HostPort> usable = connections.statuses().entrySet().stream()
                .filter(each -> each.getValue().replicationBlockers().isEmpty())
                .map(Map.Entry::getKey)
                .toList();
        ServerStatus source = connections.get(exam.master).last();
        return usable.stream()
                .filter(server -> !connections.get(server).last().id().equals(source.id()))
                .filter(server -> usable.contains(exam.master) && source.isWritable() && !exam.cluster.isDemoting())
                .filter(server ->
                        exam.isMasterTrusted(connections) && source.sources().isEmpty())
                .findFirst()
                .map(replica -> outcomeOf(() -> connections
                        .get(exam.master)
                        .testReplicationFrom(
                                replica, SourceTls.of(connections.get(replica).last()))))
                .orElse(Outcome.failed(
                        Outcome.State.NOT_SENT, "that needs a writable master and a replica, with GTIDs"));
    }
}

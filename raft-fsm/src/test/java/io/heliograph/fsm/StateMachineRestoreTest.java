package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.FormatLevel;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.fsm.CommandResult.Reason;
import io.heliograph.net.HostPort;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a group that was restored from a snapshot of format level 1 trusts. */
class StateMachineRestoreTest {

    private static final String HEAD = Machine.PREFIX + "/orders";

    private final Machine m = new Machine();

    @BeforeEach
    void restoreOldGroup() {
        m.done(token("hook", "a"));
        m.done(token("alice", "b"));
        m.register("plain", "db9:3306");
        m.done(Machine.setMaster("orders", "db1:3306", null, true, 4));
        List<HostPort> servers = List.of(HostPort.parse("db1:3306"), HostPort.parse("db2:3306"));
        m.done(m.configure("orders", new ClusterSettings(Monitoring.Kind.MYSQL, servers)));
        assertThat(state().level()).isEqualTo(FormatLevel.FIRST);
        restore(Machine.RESTORE_ADMIN);
    }

    private void restore(AccessToken admin, Command... amendments) {
        m.machine.restore(m.machine.snapshotOfNextEpoch(7, 0, admin, List.of(amendments)));
        m.done(new Command.BeginGroup(state().epoch() + 1, 7));
        m.events.clear();
    }

    private static Command token(String name, String hash) {
        return new Command.CreateToken(new AccessToken(name, "write", List.of(), hash, "", 1, 0));
    }

    private ReplicatedState state() {
        return m.machine.state();
    }

    private List<String> suspended() {
        return state().tokens().byName().keySet().stream()
                .filter(state().tokens()::isSuspended)
                .toList();
    }

    private long revision() {
        return state().clusters().get("orders").orElseThrow().revision().value();
    }

    private void assertDelivered() {
        assertThat(state().desired().isUnverified(HEAD)).isFalse();
        assertThat(m.events).anyMatch(event -> event.startsWith("changed " + HEAD + " "));
    }

    @Test
    void when_tokens_and_masters_are_confirmed_then_only_those_are_trusted() {
        assertThat(suspended()).containsExactly("alice", "hook");
        assertThat(state().tokens().isSuspendedInFile("old", 0)).isTrue();
        assertThat(state().tokens().isSuspendedInFile("new", Machine.RESTORE_ADMIN.createdAt() + 1))
                .isFalse();
        assertThat(state().clusters().unverified()).containsExactly("orders");

        m.done(new Command.ConfirmToken("hook", List.of()));
        m.done(new Command.ConfirmToken("read", List.of("old")));
        assertThat(m.refused(new Command.ConfirmToken("typo", List.of())).reason())
                .isEqualTo(Reason.UNKNOWN_TOKEN);
        assertThat(suspended()).containsExactly("alice");
        assertThat(state().tokens().isSuspendedInFile("old", 0)).isFalse();
        assertThat(state().tokens().isSuspendedInFile("other", 0)).isTrue();

        m.done(new Command.RevokeToken("alice", List.of(), List.of()));
        m.done(token("alice", "c"));
        assertThat(suspended()).isEmpty();

        long revision = revision();
        assertThat(m.done(new Command.VerifyMaster("orders", revision - 1)).changed())
                .isFalse();
        assertThat(m.done(new Command.VerifyMaster("orders", revision)).changed())
                .isTrue();
        assertDelivered();
        assertThat(revision()).as("a newer master in a store must still win").isEqualTo(revision);
    }

    @Test
    void when_the_group_is_restored_again_then_earlier_confirmations_and_the_earlier_admin_do_not_count() {
        m.done(new Command.ConfirmToken("hook", List.of("old")));

        restore(
                new AccessToken("restore-2", "admin", List.of(), "d", "", 1, 0),
                new Command.ConfirmToken("alice", List.of()));

        assertThat(suspended()).containsExactly("hook", "restore-1");
        assertThat(state().tokens().isSuspendedInFile("old", 2))
                .as("although the clock went back")
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"same", "other", "repeated generation", "after adopt"})
    void when_a_master_is_published_then_it_is_delivered(String how) {
        if (how.equals("after adopt")) {
            m.done(new Command.RaiseEpoch(9));
            assertThat(state().desired().isUnverified(HEAD)).isTrue();
            m.events.clear();
        }
        m.done(Machine.setMaster(
                "orders",
                how.equals("other") ? "db2:3306" : "db1:3306",
                null,
                false,
                how.startsWith("repeated") ? 4 : 0));

        assertDelivered();
    }

    @Test
    void when_the_cluster_is_no_longer_monitored_then_it_waits_for_no_probe() {
        m.done(m.configure("orders", null));

        assertDelivered();
    }

    @Test
    void when_the_master_is_submitted_withdrawn_or_renamed_then_it_stays_unverified() {
        m.done(Machine.submit(Machine.aliased("orders", "db1:3306", "10.0.0.7")));
        m.done(new Command.WithdrawMaster("orders", revision(), 0, true));
        m.done(new Command.VerifyMaster("orders", revision()));
        assertThat(state().desired().isUnverified(HEAD)).isTrue();

        m.done(new Command.SetAlias("orders", "shop", Machine.PREFIX, 0));
        m.machine.restore(m.machine.snapshot());
        assertThat(state().clusters().unverified()).containsExactly("shop");
    }

    @Test
    void when_a_store_has_a_newer_master_then_that_one_needs_a_probe_too() {
        m.done(new Command.VerifyMaster("orders", revision()));

        m.done(new Command.KeepMaster(Machine.publish("orders", "db2:3306"), Machine.revision(100)));

        assertThat(m.value(HEAD)).isEqualTo("db2:3306");
        assertThat(state().desired().isUnverified(HEAD)).isTrue();
    }
}

package io.heliograph.it.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.servers.ConsulServer.Stored;
import io.heliograph.it.watch.WriteSetChecker.Anomaly;
import io.heliograph.it.watch.WriteSetChecker.Kind;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The checker reports each kind of broken history, and no other. */
class WriteSetCheckerTest {
    private static final String HEAD = "mysql/master/main";

    private final WriteSetChecker checker = new WriteSetChecker("consul", HEAD);

    private List<Kind> check(Map<String, Stored> view) {
        return checker.check(view).stream().map(Anomaly::kind).toList();
    }

    @Test
    void when_revisions_rise_then_there_is_no_anomaly_and_each_change_counts_once() {
        assertThat(check(Map.of())).isEmpty();
        assertThat(check(master("db1", "3306", 5))).isEmpty();
        assertThat(check(master("db1", "3306", 5))).isEmpty();
        assertThat(check(master("db2", "3307", 9))).isEmpty();
        assertThat(check(master("db1", "3306", 11))).isEmpty();

        assertThat(checker.anomalies()).isEmpty();
        assertThat(checker.reads()).isEqualTo(5);
        assertThat(checker.masters()).containsExactly("db1:3306", "db2:3307", "db1:3306");
        assertThat(checker.master()).isEqualTo("db1:3306");
        assertThat(checker.highestRevision()).isEqualTo(11);
    }

    @Test
    void when_all_keys_are_gone_then_they_are_lost() {
        check(master("db1", "3306", 9));
        assertThat(check(Map.of())).containsExactly(Kind.LOST);
        assertThat(checker.master()).isEmpty();
        assertThat(checker.anomalies()).extracting(Anomaly::kind).containsExactly(Kind.LOST);
    }

    @Test
    void when_the_keys_are_empty_between_two_masters_then_it_is_reported() {
        Map<String, Stored> blank = master("", "", 10);
        blank.put(HEAD, new Stored("", 10, 1));
        check(master("db1", "3306", 9));
        check(blank);
        check(master("db2", "3306", 11));

        assertThat(checker.anomalies()).extracting(Anomaly::kind).containsExactly(Kind.EMPTY);
        assertThat(checker.masters()).containsExactly("db1:3306", "", "db2:3306");
    }

    @Test
    void when_a_loss_is_allowed_then_only_until_the_keys_are_seen_again() {
        check(master("db1", "3306", 9));
        checker.allowLoss();
        assertThat(check(Map.of())).isEmpty();
        assertThat(check(master("db1", "3306", 9))).isEmpty();
        assertThat(check(Map.of())).containsExactly(Kind.LOST);
    }

    @Test
    void when_a_revision_falls_then_it_is_older_even_after_an_allowed_loss() {
        check(master("db1", "3306", 9));
        checker.allowLoss();
        check(Map.of());
        assertThat(check(master("db2", "3306", 8))).containsExactly(Kind.OLDER);
    }

    @Test
    void when_a_revision_falls_twice_then_both_are_compared_with_the_highest() {
        check(master("db1", "3306", 9));
        assertThat(check(master("db2", "3306", 7))).containsExactly(Kind.OLDER);
        assertThat(check(master("db3", "3306", 8))).containsExactly(Kind.OLDER);
        assertThat(checker.anomalies()).hasSize(2);
    }

    @Test
    void when_a_manual_change_has_no_revision_then_it_is_older() {
        check(master("db1", "3306", 9));
        assertThat(check(master("db2", "3306", 0))).containsExactly(Kind.OLDER);
    }

    @Test
    void when_host_and_port_belong_to_two_masters_then_it_is_partial() {
        Map<String, Stored> mixed = master("db2", "3306", 5);
        mixed.put(HEAD + "/port", new Stored("3307", 5, 1));
        assertThat(check(mixed)).containsExactly(Kind.PARTIAL);
    }

    @Test
    void when_one_key_has_an_older_revision_then_it_is_partial_even_if_the_values_fit() {
        Map<String, Stored> mixed = master("db2", "3306", 5);
        mixed.put(HEAD + "/ipv4", new Stored("", 4, 1));
        assertThat(check(mixed)).containsExactly(Kind.PARTIAL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/hostname", "/port", "/ipv4", "/ipv6"})
    void when_a_key_is_missing_then_it_is_partial(String part) {
        Map<String, Stored> view = master("db2", "3306", 5);
        view.remove(HEAD + part);
        assertThat(check(view)).containsExactly(Kind.PARTIAL);
    }

    @Test
    void when_there_is_an_unknown_key_then_it_is_partial() {
        Map<String, Stored> view = master("db2", "3306", 5);
        view.put(HEAD + "/socket", new Stored("", 5, 1));
        assertThat(check(view)).containsExactly(Kind.PARTIAL);
    }

    @Test
    void when_a_revision_has_two_values_then_it_is_divergent() {
        check(master("db1", "3306", 9));
        assertThat(check(master("db2", "3306", 9))).containsExactly(Kind.DIVERGENT);
    }

    @Test
    void when_only_an_address_differs_in_a_revision_seen_long_ago_then_it_is_divergent_too() {
        check(master("db1", "3306", 9));
        check(master("db2", "3306", 10));
        Map<String, Stored> changed = master("db1", "3306", 9);
        changed.put(HEAD + "/ipv4", new Stored("10.0.0.1", 9, 1));
        assertThat(check(changed)).containsExactly(Kind.OLDER, Kind.DIVERGENT);
    }

    /** The keys of one master, beside a key of another cluster. */
    private static Map<String, Stored> master(String host, String port, long revision) {
        Map<String, Stored> entries = new TreeMap<>();
        entries.put(HEAD, new Stored(host + ":" + port, revision, 1));
        entries.put(HEAD + "/hostname", new Stored(host, revision, 1));
        entries.put(HEAD + "/port", new Stored(port, revision, 1));
        entries.put(HEAD + "/ipv4", new Stored("", revision, 1));
        entries.put(HEAD + "/ipv6", new Stored("", revision, 1));
        entries.put(HEAD + "2", new Stored("of another cluster", 77, 1));
        return entries;
    }
}

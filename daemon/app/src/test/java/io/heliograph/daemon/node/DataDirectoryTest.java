package io.heliograph.daemon.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.heliograph.raft.CorruptLogException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataDirectoryTest {

    @TempDir
    private Path parent;

    private Path data() {
        return parent.resolve("a/b");
    }

    private DataDirectory open() throws StartupException {
        return DataDirectory.open(data(), "orders", "dc1");
    }

    private StartupException rejection(String cluster, String node) {
        StartupException rejected = catchThrowableOfType(
                StartupException.class,
                () -> DataDirectory.open(data(), cluster, node).close());
        assertThat(rejected).hasMessageNotContaining("\n").hasMessageContaining(data().toString());
        return rejected;
    }

    private void identity(String text) throws Exception {
        Files.createDirectories(data());
        Files.writeString(data().resolve("node.json"), text);
    }

    @Test
    void when_a_file_belongs_to_another_user_then_the_advice_is_to_change_its_owner() {
        Exception failure = new CorruptLogException(
                "move the directory away", new AccessDeniedException(data() + "/raft/identity"));

        assertThat(StartupException.of(failure, data(), ""))
                .hasMessageContainingAll("raft/identity", "chown -R")
                .hasMessageNotContaining("move");
    }

    @Test
    void when_the_user_may_not_create_the_directory_then_the_advice_is_to_create_it() {
        Exception failure = new AccessDeniedException(data().toString());

        assertThat(StartupException.of(failure, data(), ""))
                .hasMessageContaining("create it as root")
                .hasMessageNotContaining("chown");
    }

    @Test
    void when_the_directory_is_new_then_it_is_created_with_an_identity() throws Exception {
        try (DataDirectory directory = open()) {
            assertThat(directory.raft()).isEqualTo(data().resolve("raft"));
            assertThat(directory.internalStore()).isEqualTo(data().resolve("heliograph.db"));
        }
        assertThat(data().resolve("node.json"))
                .content()
                .isEqualToIgnoringWhitespace("{\"cluster\":\"orders\",\"id\":\"dc1\",\"format\":4}");
        try (var files = Files.list(data())) {
            assertThat(files.map(file -> file.getFileName().toString())).containsExactlyInAnyOrder("lock", "node.json");
        }
    }

    @Test
    void when_the_same_node_opens_it_again_then_it_succeeds() throws Exception {
        open().close();
        Files.createDirectories(data().resolve("raft/x"));
        open().close();
    }

    @Test
    void when_it_is_open_then_it_cannot_be_opened_until_it_is_closed() throws Exception {
        try (DataDirectory directory = open()) {
            assertThat(directory).isNotNull();
            StartupException rejected = rejection("orders", "dc1");
            assertThat(rejected).hasMessageContaining("is in use by another process");
            assertThat(rejected.exitCode()).isEqualTo(1);
        }
        open().close();
    }

    @Test
    void when_it_belongs_to_another_node_or_group_then_the_message_names_both() throws Exception {
        open().close();
        assertThat(rejection("orders", "dc2"))
                .hasMessageEndingWith("belongs to node 'dc1' of group 'orders', not to node 'dc2' of group 'orders'");
        assertThat(rejection("users", "dc1"))
                .hasMessageEndingWith("belongs to node 'dc1' of group 'orders', not to node 'dc1' of group 'users'");
        assertThat(rejection("users", "dc1").exitCode()).isEqualTo(1);
        open().close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "null",
                "[]",
                "\"x\"",
                "{}",
                "{\"cluster\":\"orders\",\"id\":\"dc1\"}",
                "{\"cluster\":\"orders\",\"id\":\"dc1\",\"format\":\"one\"}",
                "{\"cluster\":\"orders\",\"id\":\"dc1\",\"format\":0}",
                "{\"cluster\":\"\",\"id\":\"dc1\",\"format\":4}",
                "{\"cluster\":\"orders\",\"format\":4}"
            })
    void when_the_identity_is_damaged_then_it_is_corrupted_data_and_stays_unchanged(String text) throws Exception {
        identity(text);
        StartupException rejected = rejection("orders", "dc1");
        assertThat(rejected.exitCode()).isEqualTo(10);
        assertThat(rejected).hasMessageContaining("node.json cannot be read");
        assertThat(data().resolve("node.json")).hasContent(text);
    }

    @Test
    void when_the_identity_is_not_text_then_it_is_corrupted_data() throws Exception {
        Files.createDirectories(data());
        Files.write(data().resolve("node.json"), new byte[] {'{', (byte) 0xff, '}'});
        assertThat(rejection("orders", "dc1").exitCode()).isEqualTo(10);
    }

    @Test
    void when_the_format_is_newer_then_the_message_says_so_even_for_another_node() throws Exception {
        identity("{\"cluster\":\"other\",\"id\":\"dc9\",\"format\":5}");
        StartupException rejected = rejection("orders", "dc1");
        assertThat(rejected.exitCode()).isEqualTo(13);
        assertThat(rejected)
                .hasMessageContaining("format 5 is not supported")
                .hasMessageContaining("the version of heliograph that wrote it");
    }

    @Test
    void when_there_is_a_log_but_no_identity_then_it_is_rejected() throws Exception {
        Files.createDirectories(data().resolve("raft"));
        Files.createFile(data().resolve("raft/segment"));
        StartupException rejected = rejection("orders", "dc1");
        assertThat(rejected.exitCode()).isEqualTo(10);
        assertThat(rejected).hasMessageContaining("has a log in raft/ but no node.json");
        assertThat(data().resolve("node.json")).doesNotExist();
        assertThat(data().resolve("lock")).doesNotExist();
    }

    @Test
    void when_the_raft_directory_is_empty_then_the_node_is_new() throws Exception {
        Files.createDirectories(data().resolve("raft"));
        open().close();
        assertThat(data().resolve("node.json")).exists();
    }

    @Test
    void when_a_rejected_directory_is_fixed_then_its_lock_is_free() throws Exception {
        identity("{");
        rejection("orders", "dc1");
        Files.delete(data().resolve("node.json"));
        open().close();
    }

    @Test
    void when_the_directory_is_a_file_then_it_cannot_be_used() throws Exception {
        Files.createDirectories(data().getParent());
        Files.createFile(data());
        StartupException rejected = rejection("orders", "dc1");
        assertThat(rejected.exitCode()).isEqualTo(1);
        assertThat(rejected).hasMessageContaining("cannot be used");
    }
}

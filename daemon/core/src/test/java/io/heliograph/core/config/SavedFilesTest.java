package io.heliograph.core.config;

import static io.heliograph.core.config.ConfigFile.MINIMAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.core.config.Configuration.JdbcStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files as editors and generators save them give the result of a clean one, or a problem that names the cause. */
class SavedFilesTest {

    @TempDir
    private Path directory;

    private ConfigFile file() {
        return new ConfigFile(directory);
    }

    private void program(String text) throws IOException {
        Path program = Files.writeString(directory.resolve("program"), text);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void when_the_file_has_a_bom_crlf_trailing_blanks_and_slashes_then_nothing_changes() throws Exception {
        String saved = "\uFEFF" + MINIMAL.replace("\n", " \r\n").replace("//127.0.0.1:3000", "//127.0.0.1:3000//");

        assertThat(file().load(saved)).isEqualTo(file().load(MINIMAL));
    }

    @ParameterizedTest
    @CsvSource({"True, true", "TRUE, true", "False, false"})
    void when_a_boolean_has_capitals_then_it_is_read(String text, boolean value) throws Exception {
        String saved = MINIMAL.replace("http: { listen", "http: { state-changing-gets: " + text + ", listen");

        assertThat(file().load(saved).http().stateChangingGets()).isEqualTo(value);
    }

    @Test
    void when_blocks_are_merged_then_own_keys_win_and_then_the_first_block() throws Exception {
        String merged = """
                stores:
                - &a { name: a, type: consul, url: "http://a", timeout: 1s }
                - &b { name: b, <<: *a, url: "http://b", drift: alert }
                - { <<: [{ timeout: 2s }, *b], name: c }
                """;
        String clean = """
                stores:
                - { name: a, type: consul, url: "http://a", timeout: 1s }
                - { name: b, type: consul, url: "http://b", timeout: 1s, drift: alert }
                - { name: c, type: consul, url: "http://b", timeout: 2s, drift: alert }
                """;

        assertThat(file().load(MINIMAL + merged)).isEqualTo(file().load(MINIMAL + clean));
        assertThat(file().problems(MINIMAL + "kv: { <<: text }"))
                .containsExactly("h.yaml:8: kv: should be a block of keys");
    }

    @Test
    void when_hundreds_of_blocks_share_an_anchor_then_all_are_read() throws Exception {
        String others = IntStream.range(1, 300)
                .mapToObj(i -> "    c" + i + ": *id001\n")
                .collect(Collectors.joining());

        assertThat(file().load(MINIMAL + "topology:\n  clusters:\n    c0: &id001 {}\n" + others)
                        .topology()
                        .clusters())
                .hasSize(300);
    }

    @Test
    void when_anchors_expand_without_bounds_then_the_problem_names_the_limit() {
        assertThat(file().problems("kv: &a { <<: *a }"))
                .containsExactly("h.yaml: nests more than 50 levels when its anchors are expanded");
        assertThat(file().problems("a: &a [" + "x,".repeat(1000) + "]\nb: [" + "*a,".repeat(1000) + "]"))
                .containsExactly("h.yaml: is larger than 1 MiB when its anchors are expanded");
    }

    @Test
    void when_a_path_begins_with_a_tilde_then_only_an_existing_one_is_used() throws Exception {
        String text = MINIMAL.replace("data-dir: data", "data-dir: ~/data");
        assertThat(file().problems(text)).singleElement().asString().contains("node.data-dir: '~/data' begins with ~");

        Path existing = Files.createDirectories(directory.resolve("~/data"));
        assertThat(file().load(text).node().dataDir()).isEqualTo(existing);
    }

    @Test
    void when_a_stores_password_has_a_bom_then_it_is_no_part_of_the_password() throws Exception {
        Files.writeString(directory.resolve("secret"), "\uFEFFtwo w\u00f6rds\r\n");
        String store = "stores: [{ name: a, type: jdbc, url: 'jdbc:mariadb://a/b', password-file: secret }]";

        assertThat(((JdbcStore) file().load(MINIMAL + store).stores().get(0)).password())
                .isEqualTo("two w\u00f6rds");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topology: { mysql: { user: a, password-file: secret } }",
                "topology: { admin: { user: a, password-file: secret } }",
                "topology: { replication: { user: a, password-file: secret } }",
                "topology: { clusters: { c: { admin: { user: a, password-file: secret } } } }",
                "notifications: { url: 'https://a', secret-file: secret }"
            })
    void when_the_start_would_reject_a_secret_then_the_check_does(String block) throws Exception {
        Files.writeString(directory.resolve("secret"), "\r\n");

        assertThat(file().problems(MINIMAL + block)).singleElement().asString().endsWith("-file: secret is empty");
    }

    @ParameterizedTest
    @CsvSource({
        "'#!/bin/sh\r\nexit 0\r\n', CRLF",
        "'#!/usr/bin/env sh\r\n', CRLF",
        "'\uFEFF#!/bin/sh\n', byte order mark",
        "'#! /no/such/shell -e\n', its interpreter /no/such/shell is not installed"
    })
    void when_a_script_cannot_start_then_the_problem_names_the_cause(String script, String cause) throws Exception {
        program(script);

        assertThat(file().problems(MINIMAL + "hooks: { fence: program }\nnotifications: { command: program }"))
                .hasSize(2)
                .allSatisfy(line -> assertThat(line).contains("cannot run program", cause));
    }

    @ParameterizedTest
    @ValueSource(strings = {"#!/bin/sh -e\nprintf 'a\r'\n", "exit 0\n", "\177ELF\r\n"})
    void when_a_program_can_start_then_it_is_accepted(String content) throws Exception {
        program(content);

        assertThat(file().load(MINIMAL + "hooks: { fence: program }").hooks().fence())
                .hasFileName("program");
    }

    @ParameterizedTest
    @CsvSource({
        "'data-dir: data', 'data-dir: h.yaml/data', node.data-dir: h.yaml is not a directory",
        "'  listen: 127.0.0.1:10008', '  listen: 127.0.0.1:3000', http.listen: 127.0.0.1:3000 has the port of raft.listen"
    })
    void when_the_node_could_not_open_its_directory_or_ports_then_the_check_says_so(
            String good, String bad, String problem) {
        assertThat(file().problems(MINIMAL.replace(good, bad)))
                .singleElement()
                .asString()
                .contains(problem);
    }
}

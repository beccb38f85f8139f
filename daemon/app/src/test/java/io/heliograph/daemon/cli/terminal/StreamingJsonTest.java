package io.heliograph.daemon.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares reading and writing with an {@code ObjectMapper}. */
class StreamingJsonTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{}",
                "[]",
                "null",
                "\"\"",
                "{\"a\":[1,-2,9007199254740993,0.10,1E+40,true,false,null],\"b\":{\"c\":[],\"d\":{}}}",
                "[\"\\u0000\\\"\\\\\\n\u00e4\\u2028\uD83D\uDE00\",[[]]]"
            })
    void when_a_document_is_read_and_written_then_it_is_the_same(String text) throws Exception {
        assertThat(StreamingJson.text(StreamingJson.parse(text)))
                .isEqualTo(StreamingJson.text(StreamingJson.parse(StreamingJson.pretty(StreamingJson.parse(text)))));
        ObjectMapper mapper = new ObjectMapper();
        assertThat(mapper.readTree(StreamingJson.text(StreamingJson.parse(text))))
                .isEqualTo(mapper.readTree(text));
    }

    @Test
    void when_numbers_have_many_digits_then_all_are_kept() throws Exception {
        String text = "[123456789012345678901234567890,0.10,9007199254740993]";
        assertThat(StreamingJson.text(StreamingJson.parse(text))).isEqualTo(text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "{", "[1,", "{\"a\"}", "{} {}", "nul", "\"\n\"", "<html>", "]", "{\"a\":}"})
    void when_the_text_is_not_one_json_value_then_parsing_fails(String text) {
        assertThatThrownBy(() -> StreamingJson.parse(text)).isInstanceOf(IOException.class);
    }
}

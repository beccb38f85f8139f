package io.heliograph.fsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.heliograph.format.FormatException;
import io.heliograph.fsm.CommandResult.Done;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ResultCodecTest {

    static Stream<CommandResult> results() {
        return Stream.of(
                new Refused.UnknownKey("☠"),
                new Refused.OldGeneration("orders", 7, new HostPort("db1", 3306)),
                new Done(Revision.NONE, false, List.of()),
                new Done(Revision.of(3, 9), true, List.of(new Entry("a", ""), new Entry("b", "ü"))));
    }

    @ParameterizedTest
    @MethodSource("results")
    void when_a_result_is_encoded_and_decoded_then_it_is_equal(CommandResult result) {
        assertThat(ResultCodec.decode(ResultCodec.encode(result))).isEqualTo(result);
    }

    @ParameterizedTest
    @MethodSource("results")
    void when_bytes_are_missing_then_decoding_fails(CommandResult result) {
        byte[] bytes = ResultCodec.encode(result);
        for (int length = 0; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> ResultCodec.decode(truncated)).isInstanceOf(FormatException.class);
        }
    }
}

package io.heliograph.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostPortTest {

    @ParameterizedTest
    @CsvSource({
        "db1:3306, db1, 3306",
        "db1.example.com.:1, db1.example.com., 1",
        "10.0.0.7:65535, 10.0.0.7, 65535",
        "my_db-1:3306, my_db-1, 3306",
        "node-1.example.org:1, node-1.example.org, 1",
        "[::1]:3306, ::1, 3306",
        "[2001:DB8::2]:3306, 2001:DB8::2, 3306",
        "[::ffff:10.0.0.1]:3306, ::ffff:10.0.0.1, 3306"
    })
    void when_an_address_is_valid_then_parsing_and_printing_keep_it(String text, String host, int port) {
        HostPort address = HostPort.parse(text);
        assertThat(address).isEqualTo(new HostPort(host, port)).hasToString(text);
    }

    /**
     * A database server can name any text as the host of its source. Nodes send that text to each other, so it must
     * survive a round trip.
     */
    @Property(seed = "1")
    void when_a_host_is_accepted_then_its_text_is_parsed_again(
            @ForAll @CharRange(from = '0', to = ':') @Chars({'a', 'F', '.', ':'}) @StringLength(min = 1, max = 12)
                    String host) {
        try {
            HostPort address = new HostPort(host, 3306);
            assertThat(HostPort.parse(address.toString())).isEqualTo(address);
        } catch (IllegalArgumentException e) {
            assertThat(e).hasMessageContaining("neither a host name nor an address");
        }
    }

    /** As orchestrator and MaxScale write them. */
    @ParameterizedTest
    @CsvSource({
        "2001:db8::2:3306, [2001:db8::2]:3306",
        "::1:3306, [::1]:3306",
        "1:2:3:4:5:6:7:8:3306, [1:2:3:4:5:6:7:8]:3306",
        "::ffff:10.0.0.1:3306, [::ffff:10.0.0.1]:3306",
        "[10.0.0.7]:3306, 10.0.0.7:3306",
        "[db1]:3306, db1:3306"
    })
    void when_a_tool_writes_brackets_in_a_nonstandard_way_then_the_address_is_parsed(String text, String address) {
        assertThat(HostPort.parse(text)).hasToString(address);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "db1",
                "db1:",
                ":3306",
                "db1:x",
                "db1:33x6",
                "db1:-1",
                "db1:+1",
                "db1: 1",
                " db1:1",
                "db1:1 ",
                "2001:db8:3306",
                "2001:db8:0:0:0:0:0:2",
                "1:2:3:4:5:6:7:8:9:3306",
                "1::2::3:3306",
                ":::3306:1",
                ":1::2:3306",
                "[::1]",
                "[::1]3306",
                "[::1:3306",
                "::1]:3306",
                "[]:3306",
                "[fe80::1%eth0]:3306",
                "db1:3306:3306",
                "db 1:3306",
                "db1/x:3306",
                "db1@x:3306",
                "-db1:3306",
                "db1-:3306",
                ".db1:3306",
                "db1\n:3306",
                "db1\u0000:3306",
                "db1:3306\n",
                "dbü:3306",
                "db1:99999999999",
                ":",
                "[]:1",
                "a b:1",
                "a\nb:1",
                "\u0000"
            })
    void when_an_address_is_invalid_then_the_error_is_one_line_that_shows_it(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> HostPort.parse(text))
                .withMessageMatching("'[^\\p{Cntrl}]{10,200}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"db1:0", "db1:65536", "db1:123456", "db1:999999999", "[::1]:0"})
    void when_a_port_is_out_of_range_then_the_error_names_the_range(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> HostPort.parse(text))
                .withMessageContaining("is not between 1 and 65535");
    }

    @Test
    void when_there_is_no_port_then_the_error_gives_an_example() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> HostPort.parse("db1"))
                .withMessage("'db1' is not host:port, for example db1:3306");
    }

    @Test
    void when_a_host_is_longer_than_dns_allows_then_the_error_names_its_length() {
        assertThat(HostPort.parse("a".repeat(253) + ":1").host()).hasSize(253);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> HostPort.parse("a".repeat(254) + ":1"))
                .withMessageContaining("not 254");
    }

    @Test
    void when_the_text_is_very_long_then_the_error_is_short() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> HostPort.parse("x ".repeat(50_000)))
                .satisfies(e -> assertThat(e.getMessage()).hasSizeLessThan(200));
    }

    @Property(tries = 2000, seed = "1")
    void when_any_text_is_parsed_then_the_result_is_an_address_or_an_illegal_argument(
            @ForAll @StringLength(max = 30) String host, @ForAll @IntRange(min = -10, max = 70_000) int port) {
        for (String text : new String[] {host + ":" + port, "[" + host + "]:" + port, host}) {
            try {
                HostPort address = HostPort.parse(text);
                assertThat(HostPort.parse(address.toString())).isEqualTo(address);
            } catch (IllegalArgumentException e) {
                assertThat(e.getMessage()).isNotEmpty();
            }
        }
    }

    @Property(seed = "1")
    void when_a_library_prints_an_ip_address_then_it_is_parsed_as_that_address(
            @ForAll("ipAddresses") byte[] bytes, @ForAll @IntRange(min = 1, max = 65_535) int port)
            throws UnknownHostException {
        InetAddress address = InetAddress.getByAddress(bytes);
        for (String host : List.of(address.getHostAddress(), InetAddresses.toAddrString(address))) {
            for (String text : List.of(host + ":" + port, "[" + host + "]:" + port)) {
                HostPort parsed = HostPort.parse(text);
                assertThat(InetAddresses.forString(parsed.host())).isEqualTo(address);
                assertThat(parsed.port()).isEqualTo(port);
            }
        }
    }

    /** Many zeros, so that IPv6 addresses are abbreviated in every position. */
    @Provide
    Arbitrary<byte[]> ipAddresses() {
        Arbitrary<Byte> octets = Arbitraries.oneOf(Arbitraries.just((byte) 0), Arbitraries.bytes());
        return Arbitraries.of(4, 16).flatMap(size -> octets.array(byte[].class).ofSize(size));
    }
}

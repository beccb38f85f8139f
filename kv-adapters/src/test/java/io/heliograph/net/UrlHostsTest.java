package io.heliograph.net;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UrlHostsTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "http://my_consul:8500/a,b                                      | my_consul",
                "https://user:secret@[::1]:443                                  | ::1",
                "//zk1, zk2:2182,[fd00::1]/path                                 | zk1 zk2 fd00::1",
                "jdbc:postgresql://db1:5432,db2/kv?sslrootcert=//ca             | db1 db2",
                "jdbc:mariadb:sequential://address=(port=1)(host=db1),db2?a=b,c | db1 db2",
                "jdbc:postgresql:kv?sslrootcert=//ca                            | ''",
            })
    void when_a_url_names_servers_then_their_hosts_are_found(String url, String hosts) {
        assertThat(String.join(" ", UrlHosts.of(url))).isEqualTo(hosts);
    }
}

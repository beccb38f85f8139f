package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.heliograph.failover.db.ServerStatus.BlockedWrites;
import io.heliograph.failover.db.client.DatabaseLogin;
import io.heliograph.failover.db.client.DatabaseProbe;
import io.heliograph.failover.db.client.Logins;
import io.heliograph.it.servers.Jdbc;
import io.heliograph.it.servers.MariaDbServer;
import io.heliograph.it.servers.MySqlServer;
import io.heliograph.it.servers.SmallDisk;
import io.heliograph.it.servers.TestDirectory;
import io.heliograph.net.HostPort;
import io.heliograph.testing.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ha")
class FullBinaryLogDiskIT {

    @Test
    void when_the_disk_of_mariadb_is_full_and_the_client_has_left_then_writes_are_blocked() throws Exception {
        try (TestDirectory logs = TestDirectory.create("binlog");
                SmallDisk disk = SmallDisk.mount(logs.path(), 2);
                MariaDbServer server =
                        MariaDbServer.start("--log-bin=" + logs.path().resolve("log"), "--binlog-format=row")) {
            assertThat(causeAfterFilling(disk, server.address(), server.jdbcUrl(), server.user(), server.password()))
                    .isEqualTo(BlockedWrites.Cause.FULL_DISK);
        }
    }

    /** Only MySQL's error log says why the commit hangs. */
    @Test
    void when_the_disk_of_mysql_is_full_and_the_client_has_left_then_writes_are_blocked() throws Exception {
        try (TestDirectory logs = TestDirectory.create("binlog");
                SmallDisk disk = SmallDisk.mount(logs.path(), 2);
                MySqlServer server = MySqlServer.start(
                        MySqlServer.Release.V8_4, "--log-bin=" + logs.path().resolve("log"))) {
            assertThat(causeAfterFilling(disk, server.address(), server.jdbcUrl(), server.user(), server.password()))
                    .isEqualTo(BlockedWrites.Cause.FULL_DISK);
        }
    }

    private static BlockedWrites.Cause causeAfterFilling(
            SmallDisk disk, String address, String url, String user, String password) throws Exception {
        try (Connection client = Jdbc.connect(url, user, password);
                Statement statement = client.createStatement()) {
            statement.execute("create table notes (note text)");
            disk.fill(0);
            client.setNetworkTimeout(Runnable::run, 1_000);
            assertThatThrownBy(() -> statement.execute("insert into notes values (repeat('x', 10000))"))
                    .isInstanceOf(SQLException.class);
        }
        Logins logins = server -> new DatabaseLogin(user, password, null, true);
        try (DatabaseProbe probe = DatabaseProbe.mysql(logins, logins, Patience.seconds(2))) {
            BlockedWrites blocked = await().pollInterval(Duration.ofSeconds(1))
                    .atMost(Patience.seconds(20))
                    .until(
                            () -> probe.probe(HostPort.parse(address), Duration.ofMinutes(1))
                                    .join()
                                    .blockedWrites(),
                            Objects::nonNull);
            return blocked.cause();
        }
    }
}

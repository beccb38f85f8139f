package io.heliograph.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.failover.db.client.ReplicationLogin;
import io.heliograph.it.servers.MySqlServer;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("standalone")
@Tag("ci")
class MySql84OperationsIT extends RealOperationContract {

    @Override
    ServerPair start() throws SQLException {
        return RealPair.mySql(MySqlServer.Release.V8_4);
    }

    /** MySQL generates its own certificate. */
    @Test
    void when_the_replication_user_requires_tls_and_the_replicas_use_none_then_the_test_does_not_blame_the_password()
            throws Exception {
        RealPair pair = (RealPair) servers;
        pair.administer(2, "create user encrypted@'%' identified by 'secret' require ssl");
        pair.administer(2, "grant replication slave on *.* to encrypted@'%'");
        ReplicationLogin login = new ReplicationLogin("encrypted", "secret");
        assertThat(pair.testReplication(login)).isEmpty();

        changeSource(2, "%1$s_ssl = 0");

        assertThat(pair.testReplication(login)).contains("requires TLS").doesNotContain("1045");
        assertThat(pair.testReplication(new ReplicationLogin("encrypted", "wrong")))
                .contains("1045");
    }
}

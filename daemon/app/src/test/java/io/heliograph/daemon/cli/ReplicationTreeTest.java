package io.heliograph.daemon.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.daemon.cli.terminal.StreamingJson;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ReplicationTreeTest {

    private static ReplicationTree tree(String servers) throws IOException {
        String topology = "{'master':'db2:1','monitoring':{'prefer':['db3:1'],'noPromote':['db1:1']},'servers':["
                + servers + "]}";
        return new ReplicationTree(StreamingJson.parse(topology.replace('\'', '"')));
    }

    @Test
    void when_the_old_master_is_dead_and_a_replica_has_a_replica_then_each_server_is_below_its_source()
            throws IOException {
        ReplicationTree tree = tree("""
                {'server':'db0:1','state':'unreachable','probes':{
                  'dc1':{'state':'unreachable','note':'refused'},'dc2':{'state':'unreachable','note':'timed out'}}},
                {'server':'db1:1','source':'db3:1','state':'replicating','position':'0-2-5','lagSeconds':12,'probes':{
                  'dc1':{'state':'reachable','receiving':true,'note':'lag 12 s'}}},
                {'server':'db2:1','dataCentre':'dc2','state':'writable','position':'0-2-9','semiSync':'waits for 1 ACK'},
                {'server':'db3:1','source':'db2:1','state':'replicating','position':'0-2-9','lagSeconds':0,'semiSync':'off',
                  'servesReads':true}""");

        assertThat(tree.table().lines(false))
                .containsExactly(
                        "SERVER       STATE        LAG   GTID POSITION  NOTES",
                        "db2:1@dc2    writable           0-2-9          master, waits for 1 ACK",
                        "+- db3:1     replicating  0 s   0-2-9          serves reads, preferred",
                        "   +- db1:1  replicating  12 s  0-2-5          never promoted",
                        "db0:1        unreachable                       refused");
        assertThat(tree.disagreements()).isEmpty();
    }

    @Test
    void when_servers_replicate_in_a_ring_then_each_is_listed_once() throws IOException {
        ReplicationTree tree = tree("""
                {'server':'db2:1','source':'db9:1'},{'server':'db4:1','source':'db5:1'},{'server':'db5:1','source':'db4:1'}""");

        assertThat(tree.table().lines(false).stream().skip(1).map(line -> line.replaceAll(" +", " ")))
                .containsExactly("db2:1 master, source db9:1", "db4:1 source db5:1", "+- db5:1");
    }

    @Test
    void when_one_node_cannot_reach_a_server_then_only_the_probes_of_that_server_are_shown() throws IOException {
        ReplicationTree tree = tree("""
                {'server':'db2:1','probes':{'dc1':{'state':'reachable','writable':true},'dc2':{'state':'unreachable','note':'timed out'}}},
                {'server':'db3:1','probes':{'dc1':{'state':'reachable'},'dc2':{'state':'reachable'}}}""");

        assertThat(tree.disagreements().orElseThrow().lines(false))
                .containsExactly(
                        "SERVER  NODE  ROLE         SINCE  SOURCE  NOTE",
                        "db2:1   dc1   writable     0 s",
                        "db2:1   dc2   unreachable  0 s            timed out");
    }
}

package io.heliograph.daemon.health;

import io.heliograph.command.Master;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.failover.model.ClusterStatus;
import io.heliograph.net.HostPort;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftRole;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reports of nodes and clusters, which are healthy except for what a test names. */
public final class Reports {

    static final HostPort DB1 = HostPort.parse("db1:3306");
    static final HostPort DB2 = HostPort.parse("db2:3306");
    static final HostPort DB3 = HostPort.parse("db3:3306");

    private Reports() {}

    public static ActiveCondition condition(Condition kind, @Nullable HostPort server) {
        return new ActiveCondition(
                kind,
                server,
                "it is broken",
                Remedy.of("Repair it.", "repair").or(Remedy.ofLastResort("Force it.", "force", "Much.")));
    }

    /** Each server {@code dbN} is in the data centre {@code dcN}. */
    public static ClusterReport cluster(String alias, ClusterStatus status, NamedMaster... named) {
        return new ClusterReport(
                alias,
                new Master(DB1, "10.0.0.1", ""),
                Map.of(DB1, "dc1", DB2, "dc2", DB3, "dc3"),
                false,
                status.readiness() != null,
                status,
                List.of(named),
                null,
                null);
    }

    public static MemberStatus.Store store(StoreStatus.State state, int lagSeconds, String error, int drifted) {
        return new MemberStatus.Store(
                "consul", "consul", null, state, 1, 1, 0, lagSeconds, drifted, null, error, false, List.of());
    }

    /** The node {@code dc1} leads. */
    public static NodeHealth node(String id, boolean isDelivering, MemberStatus.Store... stores) {
        RaftRole role = id.equals("dc1") ? RaftRole.LEADER : RaftRole.FOLLOWER;
        return of(
                new MemberStatus.Node(
                        id,
                        true,
                        id,
                        "group",
                        "",
                        role,
                        MembershipStatus.State.MEMBER,
                        "",
                        1,
                        null,
                        true,
                        Instant.EPOCH,
                        1,
                        1,
                        0,
                        1,
                        1,
                        1,
                        "",
                        isDelivering,
                        List.of(),
                        List.of(stores)),
                List.of());
    }

    public static NodeHealth silent(String id) {
        return of(new MemberStatus.Unreachable(id, false, id), List.of());
    }

    static NodeHealth of(MemberStatus status, List<ActiveCondition> conditions) {
        return new NodeHealth(status, conditions, List.of(), NodeHealth.Backlogs.UNKNOWN, List.of(), List.of());
    }

    /** The Consul of this data centre was last known to name db3. */
    public static NamedMaster oldMasterIn(String dataCentre) {
        return new NamedMaster(
                dataCentre,
                dataCentre,
                "consul",
                NamedMaster.State.OLD,
                DB3,
                NamedMaster.Evidence.LAST_KNOWN,
                Instant.ofEpochSecond(1));
    }
}

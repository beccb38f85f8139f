package io.heliograph.daemon.health;

import io.heliograph.core.condition.Impact;
import io.heliograph.core.delivery.StoreStatus;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.MembershipStatus;
import io.heliograph.raft.RaftRole;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What this node has learned by querying a member. The schemas in {@code openapi.yaml} describe the fields. */
public sealed interface MemberStatus {

    String id();

    String dataCentre();

    List<Store> stores();

    /** The member's own report. */
    @ResponseSchema("Node")
    record Node(
            String id,
            boolean reachable,
            String dataCentre,
            String group,
            String version,
            RaftRole role,
            MembershipStatus.State standing,
            String standingNote,
            long term,
            @Nullable Leader leader,
            boolean hasQuorum,
            Instant asOf,
            long commitIndex,
            long lastApplied,
            long snapshotIndex,
            int formatLevel,
            int supportedFormatLevel,
            long epoch,
            String stateDigest,
            boolean delivering,
            List<Member> members,
            List<Store> stores)
            implements MemberStatus {}

    /** A member that has not responded. */
    @ResponseSchema("UnreachableNode")
    record Unreachable(String id, boolean reachable, String dataCentre) implements MemberStatus {
        @Override
        public List<Store> stores() {
            return List.of();
        }
    }

    /** The leader that a node knows. */
    record Leader(String id, String http) {}

    /** An entry of the group's membership. */
    @ResponseSchema("Member")
    record Member(String id, String raft, String http, boolean voting) {
        public static Member of(GroupMember member) {
            return new Member(member.id(), member.raft(), member.http(), member.voting());
        }
    }

    /** A {@link StoreStatus}, with the clusters that the store cannot publish. */
    record Store(
            String name,
            String type,
            @Nullable String standbyFor,
            StoreStatus.State state,
            long headRevision,
            long deliveredRevision,
            int pending,
            double lagSeconds,
            int drifted,
            @Nullable Double verifiedSecondsAgo,
            String lastError,
            boolean blanked,
            List<Unpublished> unpublished) {}

    /** A cluster that a kind of store cannot publish. */
    record Unpublished(String cluster, String reason, boolean wasPublished) {
        Impact impact() {
            return wasPublished ? Impact.NO_MASTER_FOUND : Impact.UNRELIABLE_LOOKUP;
        }
    }
}

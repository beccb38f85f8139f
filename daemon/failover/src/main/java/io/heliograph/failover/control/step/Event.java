package io.heliograph.failover.control.step;

import io.heliograph.command.failover.Monitoring;
import io.heliograph.failover.model.Sample;
import io.heliograph.net.HostPort;
import java.util.Set;

/** An input of {@link Controller#step}. */
public sealed interface Event {

    /** The moment of the last {@link Effect.WakeAt} has come. */
    record Tick() implements Event {}

    /** The replicated state has changed. Several changes can be one event. */
    record Applied() implements Event {}

    /**
     * @param leaderTerm the Raft term in which this node leads; 0 if it does not lead
     * @param voters number of members with a vote
     */
    record LeadershipChanged(long leaderTerm, int voters) implements Event {}

    /** A reload has changed the types of database that this node has a login for. */
    record LoginsChanged(Set<Monitoring.Kind> kinds) implements Event {}

    /** The server has closed the monitoring connection. */
    record ConnectionLost(HostPort server) implements Event {}

    /** The server has greeted the first monitoring connection, or one that follows a failed probe. */
    record Greeted(HostPort server) implements Event {}

    /**
     * A query of an HTTP handler or of another node, answered by an {@link Effect.Reply} in the same step unless it
     * throws.
     */
    record Request(long id, Query<?> query) implements Event {}

    /** The result of the {@link Effect.Start} with this id. */
    record Completed(long id, Sample<?> result) implements Event {}
}

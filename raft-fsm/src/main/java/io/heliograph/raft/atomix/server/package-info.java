/**
 * A member of the group: the library's Raft server, and the code around it that enforces what the library does not.
 *
 * <p>Without any one of these rules, a test fails: usually {@code GuardTest} or {@code SimulationTest}, and otherwise
 * {@code MembersTest}, {@code AtomixReplicatedLogTest} or {@code StateMismatchTest}. Classes whose names begin with
 * {@code Library} have no rules, and only connect the library to our log, snapshots and thread.
 *
 * <h2>Terms and votes</h2>
 *
 * <ul>
 *   <li>A node ignores a term that is too high to come from elections ({@code GuardedRaftContext.isPlausible}).
 *   <li>A higher term in any request or response deposes a leader or candidate ({@code IncomingMessages.respond},
 *       {@code OutgoingMessages.send}).
 *   <li>A node votes once per term, and fsyncs the vote before it responds ({@code VoteRecord}).
 *   <li>If the log is empty, the snapshot's position counts as the last entry ({@code DurableLog.last}).
 *   <li>A node that joined with an empty disk votes only for candidates with all entries from before its admission.
 *       Otherwise, replacing two of five disks could lose a write ({@code IncomingMessages.isUpToDate}).
 *   <li>A node grants no pre-vote while it hears from a leader, or is a candidate
 *       ({@code IncomingMessages.grantsPreVote}).
 *   <li>A node that has just voted for another ignores the responses to its own pre-vote
 *       ({@code OutgoingMessages.poll}).
 *   <li>A candidate without a majority returns to pre-voting, instead of raising the term
 *       ({@code GuardedRaftContext.endElection}).
 *   <li>A candidate's wait includes its own fsync, and doubles up to eight election timeouts. Otherwise, nodes with
 *       slow disks never elect a leader ({@code GuardedRaftContext.getElectionTimeout}).
 *   <li>A non-voter compares its log only up to its newest member list ({@code GuardedRaftContext.lastCounted}).
 * </ul>
 *
 * <h2>Entries</h2>
 *
 * <ul>
 *   <li>A follower acknowledges entries, and a leader counts itself, only after the fsync
 *       ({@code IncomingMessages.append}, {@code GuardedRaftContext.setCommitIndex}).
 *   <li>A node stops if a leader contradicts a committed entry ({@code IncomingMessages.contradicts}).
 *   <li>A follower skips entries that it has committed, because they may be only in its snapshot
 *       ({@code IncomingMessages.withoutCommitted}).
 * </ul>
 *
 * <h2>The leader</h2>
 *
 * <ul>
 *   <li>It reads only the term from a response to its earlier leadership ({@code OutgoingMessages.send}).
 *   <li>It resends the last entry after a lost response, and the snapshot to a member that has lost its data
 *       ({@code OutgoingMessages.appendReceived}).
 *   <li>It tells members at once what they may commit ({@code OutgoingMessages.announce}).
 *   <li>Entries and heartbeats never wait for each other, and a failed request delays no other
 *       ({@code OutgoingMessages.releaseHeartbeats}, {@code OutgoingMessages.sendHeartbeats}).
 *   <li>It finishes sending a snapshot, in parts of 1 MB, even if it has a newer one
 *       ({@code OutgoingMessages.install}).
 *   <li>It steps down when a majority or its own disk does not respond. If its entries do not commit, it reports no
 *       quorum, and steps down after 20 election timeouts unless it is the only voter
 *       ({@code RaftNode.checkLeadership}).
 *   <li>It hands over to a member that reaches more of the others ({@code GroupChecks.findBetterLeader}).
 *   <li>It abandons a transfer of the leadership after two election timeouts ({@code RaftNode.transfer}).
 *   <li>No node considers its state current before the leader has committed an entry of its own term
 *       ({@code IncomingMessages.hasCommitted}, {@code RecentResponses.majorityNanos}).
 * </ul>
 *
 * <h2>Snapshots and members</h2>
 *
 * <ul>
 *   <li>A node installs no snapshot that is older than its commit index, which would delete acknowledged entries, and
 *       none whose parts come from two leaders ({@code IncomingMessages.install}).
 *   <li>A node writes snapshots outside the Raft thread ({@code RaftNode.install}, {@code StateMachineDriver.store}).
 *   <li>A new member list needs responses from a majority of that list ({@code RecentResponses.missingOf}).
 *   <li>The leader changes one member at a time, after it has committed an entry of its own term
 *       ({@code GroupMembership.isSettled}).
 *   <li>A non-voter becomes a voter only after it has applied the committed entries and responded once more, because a
 *       node that is about to stop must not raise the quorum ({@code IncomingMessages.afterApplying},
 *       {@code RaftNode.promoteVoters}).
 *   <li>A member that has lost acknowledged entries is a non-voter until it has them again
 *       ({@code RaftNode.handleDataLoss}).
 *   <li>A node votes for no candidate that lacks an entry which its stores or other members show to be committed
 *       ({@code GuardedRaftContext.isComplete}).
 *   <li>A member leaves for a restored group only if no majority of its own can have newer entries
 *       ({@code GroupChecks.isReplaceable}).
 *   <li>Only members can send Raft messages. A node that has missed a change of members, or its own removal, asks the
 *       members that it knows ({@code GroupMembership.reported}, {@code GroupChecks.checkMembership}).
 *   <li>A node whose state differs from the majority's stops, and does not start again ({@code StateComparison}).
 * </ul>
 */
@NullMarked
package io.heliograph.raft.atomix.server;

import org.jspecify.annotations.NullMarked;

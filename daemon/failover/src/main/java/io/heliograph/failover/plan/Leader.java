package io.heliograph.failover.plan;

import io.heliograph.failover.model.Hook;
import io.heliograph.fsm.ReplicatedState;
import java.util.Set;

/**
 * The node that decides.
 *
 * @param term the Raft term in which it leads
 * @param hooks those that are configured on it
 */
public record Leader(ReplicatedState state, long term, Set<Hook> hooks) {}

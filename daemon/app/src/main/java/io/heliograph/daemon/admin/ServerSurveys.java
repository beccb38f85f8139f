package io.heliograph.daemon.admin;

import io.heliograph.core.group.GroupQuery;
import io.heliograph.core.group.QueriesProto;
import io.heliograph.core.group.QueryFormat;
import io.heliograph.failover.detect.Survey;
import io.heliograph.failover.detect.Survey.Answer;
import io.heliograph.failover.runtime.LiveController;
import io.heliograph.net.HostPort;
import io.heliograph.raft.GroupMember;
import io.heliograph.raft.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Has a monitored server probed by every voter, now: the last periodic probe may predate a promotion.
 *
 * <p>Threads: any.
 */
final class ServerSurveys {
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(1_500);
    private static final Duration QUERY_TIMEOUT = PROBE_TIMEOUT.plusMillis(500);

    /** When a majority cannot tell, the others get this long to do better: one of them may be dead. */
    private static final Duration GRACE = Duration.ofMillis(200);

    private record Target(String alias, HostPort server) {}

    private static final QueryFormat<Target, Answer> PROBE_QUERY = new QueryFormat<>(
            "probe",
            QueriesProto.ProbeRequest.getDefaultInstance(),
            QueriesProto.ProbeResponse.getDefaultInstance()) {};

    private final ReplicatedLog log;
    private final LiveController controller;
    private final GroupQuery<Target, Answer> query;

    ServerSurveys(ReplicatedLog log, LiveController controller) {
        this.log = log;
        this.controller = controller;
        this.query = new GroupQuery<>(log, PROBE_QUERY, this::probe);
    }

    /** Never fails, and completes within two seconds. */
    CompletableFuture<Survey> of(String alias, HostPort server) {
        List<GroupMember> voters =
                log.members().stream().filter(GroupMember::voting).toList();
        Map<String, Answer> answers = new ConcurrentHashMap<>();
        CompletableFuture<Boolean> isEnough = new CompletableFuture<>();
        CompletableFuture<?>[] requests = voters.stream()
                .map(voter -> query.send(voter.id(), new Target(alias, server), QUERY_TIMEOUT)
                        .thenAccept(answer -> {
                            answers.put(voter.id(), answer);
                            Survey soFar = new Survey(Map.copyOf(answers), voters.size());
                            if (soFar.isConclusive()) {
                                isEnough.complete(true);
                            } else if (soFar.hasMajority(Survey.Finding.UNKNOWN)) {
                                isEnough.completeOnTimeout(true, GRACE.toMillis(), TimeUnit.MILLISECONDS);
                            }
                        }))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.anyOf(
                        isEnough, CompletableFuture.allOf(requests).handle((done, failure) -> true))
                .thenApply(done -> new Survey(Map.copyOf(answers), voters.size()));
    }

    private CompletableFuture<Answer> probe(Target target) {
        return controller
                .probeNow(target.alias(), target.server())
                .thenApply(probes -> Answer.of(target.server(), probes))
                .completeOnTimeout(
                        new Answer(Survey.Finding.UNREACHABLE, Map.of()),
                        PROBE_TIMEOUT.toMillis(),
                        TimeUnit.MILLISECONDS);
    }
}

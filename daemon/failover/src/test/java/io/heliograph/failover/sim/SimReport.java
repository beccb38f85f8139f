package io.heliograph.failover.sim;

import io.heliograph.command.Command;
import io.heliograph.command.Master;
import io.heliograph.failover.control.step.Query;
import io.heliograph.failover.detect.ReportedMaster;
import io.heliograph.failover.detect.Survey;
import io.heliograph.fsm.RegisteredCluster;
import io.heliograph.net.HostPort;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** One report of a promotion. It takes the place of the API, and gets the probes that {@link ReportedMaster} needs. */
final class SimReport {
    private static final long PROBE_TIMEOUT_MILLIS = 1_500;

    private final Simulation sim;
    private final SimNode node;
    private final HostPort server;
    private final HostPort masterBefore;
    private final long endMillis;

    SimReport(Simulation sim, SimNode node, HostPort server) {
        this.sim = sim;
        this.node = node;
        this.server = server;
        this.masterBefore = sim.cluster().master().address();
        this.endMillis = sim.now() + ReportedMaster.PATIENCE.toMillis();
    }

    void round() {
        RegisteredCluster cluster = sim.cluster();
        SimNode leader = sim.log.leader();
        // the stamp of the request rejects it after a later change of master
        if (node.isRunning()
                && leader != null
                && node.reaches(leader)
                && cluster.master().address().equals(masterBefore)) {
            ReportedMaster reported = new ReportedMaster(cluster, server);
            proceed(reported, reported.begin(), new HashMap<>());
        } else if (sim.now() < endMillis) {
            sim.after(ReportedMaster.PAUSE.toMillis(), this::round);
        }
    }

    private void proceed(ReportedMaster reported, ReportedMaster.Result result, Map<HostPort, Survey> found) {
        if (result instanceof ReportedMaster.NeedsProbes needed) {
            HostPort next = needed.servers().stream()
                    .filter(each -> !found.containsKey(each))
                    .findFirst()
                    .orElseThrow();
            survey(next, found, () -> proceed(reported, reported.after(found), found));
        } else if (result instanceof ReportedMaster.Rejected rejected) {
            if (rejected.isFinal() || sim.now() >= endMillis) {
                sim.trace("the report is rejected: " + rejected.message());
            } else {
                sim.after(ReportedMaster.PAUSE.toMillis(), this::round);
            }
        } else if (node.isRunning()) {
            sim.trace("the report is accepted: " + result);
            sim.operator.commit(new Command.SetMaster(
                    Simulation.ALIAS,
                    Simulation.PREFIX,
                    new Master(server, "", ""),
                    masterBefore,
                    false,
                    "",
                    node.wallMillis(),
                    0));
        }
    }

    private void survey(HostPort probed, Map<HostPort, Survey> found, Runnable then) {
        Map<String, Survey.Answer> answers = new TreeMap<>();
        Map<String, Survey.Answer> timeouts = new TreeMap<>();
        Runnable end = () -> {
            if (found.putIfAbsent(probed, new Survey(new TreeMap<>(answers), sim.nodes.size())) == null) {
                then.run();
            }
        };
        for (SimNode peer : sim.nodes) {
            if (peer.isRunning() && node.reaches(peer)) {
                timeouts.put(peer.toString(), new Survey.Answer(Survey.Finding.UNREACHABLE, Map.of()));
                boolean isProbing = peer.ask(new Query.ProbeNow(
                        Simulation.ALIAS,
                        probed,
                        probes -> sim.after(1, () -> {
                            answers.put(peer.toString(), Survey.Answer.of(probed, probes));
                            if (answers.size() == timeouts.size()
                                    || new Survey(answers, sim.nodes.size()).isConclusive()) {
                                end.run();
                            }
                        })));
                if (!isProbing) {
                    answers.put(peer.toString(), Survey.Answer.of(probed, Map.of()));
                }
            }
        }
        sim.after(PROBE_TIMEOUT_MILLIS, () -> {
            timeouts.forEach(answers::putIfAbsent);
            end.run();
        });
    }
}

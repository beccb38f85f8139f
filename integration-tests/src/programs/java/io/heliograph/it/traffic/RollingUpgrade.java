package io.heliograph.it.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import io.heliograph.it.daemon.Distribution;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Upgrades two of three nodes, rolls them back, and then upgrades all three. While the versions are mixed, each build
 * leads a switchover and an automatic failover.
 *
 * <p>The {@link Distribution} of this run is the former build, which therefore creates the configuration and the group.
 */
final class RollingUpgrade implements Endurance.Steps {

    private enum Build {
        FORMER,
        CURRENT
    }

    private final List<DataCentre> centres;
    private final HeliographPractice heliograph;
    private final Endurance endurance;
    private final Map<Build, Path> scripts;
    private String formerVersion = "";

    /** @param current the directory of the current distribution */
    RollingUpgrade(List<DataCentre> centres, HeliographPractice heliograph, Endurance endurance, Path current) {
        this.centres = centres;
        this.heliograph = heliograph;
        this.endurance = endurance;
        this.scripts = Map.of(Build.FORMER, Distribution.script(), Build.CURRENT, current.resolve("bin/heliograph"));
    }

    @Override
    public void run() throws IOException, SQLException {
        DataCentre dc1 = centres.get(0);
        DataCentre dc2 = centres.get(1);
        DataCentre dc3 = centres.get(2);
        formerVersion = report(dc1).path("version").asText();

        install(dc3, Build.CURRENT);
        lead(dc1, endurance::switchOver);
        lead(dc3, endurance::failOver);
        install(dc2, Build.CURRENT);
        lead(dc2, endurance::switchOver);
        lead(dc1, endurance::failOver);

        // dc1 still has the former build, so the format level cannot have risen
        install(dc2, Build.FORMER);
        install(dc3, Build.FORMER);

        // the order of docs/how-to/upgrading.md: the current build leads before the last node ends the way back
        install(dc3, Build.CURRENT);
        install(dc2, Build.CURRENT);
        lead(dc2, endurance::switchOver);
        install(dc1, Build.CURRENT);
        lead(dc1, endurance::switchOver);
    }

    private void install(DataCentre centre, Build build) throws SQLException {
        heliograph.restartWith(centre, scripts.get(build));
        String version = report(centre).path("version").asText();
        if (version.equals(formerVersion) != (build == Build.FORMER)) {
            throw new IllegalStateException(
                    "%s should run %s, but reports the version %s; the former build has %s, and the two must differ"
                            .formatted(centre, scripts.get(build), version, formerVersion));
        }
        System.out.printf("%s runs %s%n", centre, version);
        endurance.awaitRedundancy();
        awaitAgreement();
    }

    private void lead(DataCentre leader, Endurance.Steps round) throws IOException, SQLException {
        heliograph.transferLeadership(leader);
        endurance.awaitRedundancy();
        JsonNode before = report(leader);
        System.out.printf("%s leads with %s%n", leader, before.path("version").asText());
        round.run();
        if (!before.path("role").asText().equals("leader")
                || !report(leader).path("term").equals(before.path("term"))) {
            throw new IllegalStateException(leader + " has not led the whole round");
        }
        awaitAgreement();
    }

    /** The report of a node about itself, once it has caught up. */
    private JsonNode report(DataCentre centre) {
        JsonNode[] report = new JsonNode[1];
        endurance.await(centre + " in service", () -> {
            report[0] = heliograph.node(centre);
            return report[0].path("delivering").asBoolean();
        });
        return report[0];
    }

    /** Each node must also understand the health reports of the others. */
    private void awaitAgreement() {
        endurance.await("all nodes at one log index", () -> digestsByIndex().size() == 1);
        for (DataCentre centre : centres) {
            endurance.await("a status without problems on " + centre, () -> {
                JsonNode problems = heliograph.status(centre).path("problems");
                // the unchanged files do not permit clear text, and these servers offer no TLS
                return problems.isArray()
                        && problems.valueStream()
                                .allMatch(each -> each.path("name").asText().equals("unencrypted-secret"));
            });
        }
    }

    /** Does not rely on the nodes' own comparison. */
    private Map<String, String> digestsByIndex() {
        Map<String, String> digests = new HashMap<>();
        for (DataCentre centre : centres) {
            String digest = report(centre).path("stateDigest").asText();
            String other = digests.put(digest.substring(0, digest.indexOf(':')), digest);
            if (other != null && !other.equals(digest)) {
                throw new IllegalStateException("the digests differ: " + centre + " has " + digest + ", not " + other);
            }
        }
        return digests;
    }
}

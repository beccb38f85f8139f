package io.heliograph.it.e2e.orchestrator;

import io.heliograph.it.daemon.CliResult;
import io.heliograph.it.daemon.Distribution;
import io.heliograph.it.servers.ScriptTools;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs commands of orchestrator-client, either by a script that uses the orchestrator-compatible API or by {@code
 * heliograph -c}. Both get the same environment.
 *
 * @param nodes URLs of nodes, separated by spaces
 * @param user for basic authentication, empty for none
 */
record OrchestratorClient(String nodes, String user, String password) {

    private static final String SCRIPT = "/orchestrator-api.sh";

    OrchestratorClient withNodes(String other) {
        return new OrchestratorClient(other, user, password);
    }

    /** Runs {@code orchestrator-api.sh -c} with these arguments. */
    CliResult script(String... arguments) {
        return Distribution.run(concat(List.of("bash", scriptFile().toString(), "-c"), arguments), environment());
    }

    /** Runs {@code heliograph -c} with these arguments. */
    CliResult command(String... arguments) {
        return Distribution.cli(concat(List.of("-c"), arguments), environment());
    }

    private static List<String> concat(List<String> first, String... arguments) {
        List<String> all = new ArrayList<>(first);
        all.addAll(List.of(arguments));
        return all;
    }

    private Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>(ScriptTools.curlAndJq());
        environment.put("ORCHESTRATOR_API", nodes);
        environment.put("ORCHESTRATOR_AUTH_USER", user);
        environment.put("ORCHESTRATOR_AUTH_PASSWORD", password);
        environment.put("NO_PROXY", "127.0.0.1");
        environment.put("no_proxy", "127.0.0.1");
        return environment;
    }

    private static Path scriptFile() {
        URL script = OrchestratorClient.class.getResource(SCRIPT);
        if (script == null) {
            throw new IllegalStateException("missing test resource " + SCRIPT);
        }
        try {
            return Path.of(script.toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(script.toString(), e);
        }
    }
}

package io.heliograph.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.it.servers.Documentation;
import io.heliograph.it.servers.KubernetesApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A real API server accepts the manifests in a namespace that enforces the Pod Security Standard "restricted".
 *
 * <p>It enforces the standard on pods only, and merely warns of a workload that violates it
 * (https://kubernetes.io/docs/concepts/security/pod-security-admission/). So the tests submit the pods that the
 * controllers would.
 */
@Tag("standalone")
class KubernetesIT {

    private static final String MANIFESTS = "deploy/kubernetes";
    private static final String NAMESPACE = "--namespace=heliograph";
    private static final String NODES = "statefulset/heliograph";
    private static final String BOOTSTRAP = "job/heliograph-bootstrap";
    private static final ObjectMapper JSON = new ObjectMapper();

    @AutoClose
    private static KubernetesApiServer server;

    @TempDir
    private static Path directory;

    private static String applied;

    @BeforeAll
    static void applyManifests() throws IOException {
        server = KubernetesApiServer.start();
        server.kubectl("create", "namespace", "heliograph");
        server.kubectl("label", "namespace", "heliograph", "pod-security.kubernetes.io/enforce=restricted");
        applied = apply(Documentation.file(MANIFESTS));
    }

    @Test
    void when_the_manifests_are_applied_then_every_object_is_created_without_a_warning() {
        assertThat(applied.lines()).hasSize(5).allMatch(line -> line.endsWith(" created"));
    }

    @ParameterizedTest
    @ValueSource(strings = {NODES, BOOTSTRAP})
    void when_a_workload_creates_its_pod_then_the_pod_is_admitted(String workload) throws IOException {
        assertThat(dryRun(podOf(workload).toString())).isEqualToIgnoringNewLines("pod/test created (server dry run)");
    }

    /** The API server does not check references between objects. */
    @Test
    void when_the_nodes_start_then_they_find_each_other_before_they_are_ready() throws IOException {
        JsonNode nodes = get(NODES).path("spec");
        JsonNode service = get("service/" + nodes.path("serviceName").asText()).path("spec");

        assertThat(nodes.at("/template/metadata/labels"))
                .isEqualTo(service.path("selector"))
                .isEqualTo(get("poddisruptionbudget/heliograph").at("/spec/selector/matchLabels"));
        assertThat(nodes.path("podManagementPolicy").asText()).isEqualTo("Parallel");
        assertThat(service.path("clusterIP").asText()).isEqualTo("None");
        assertThat(service.path("publishNotReadyAddresses").asBoolean()).isTrue();
    }

    @Test
    void when_the_group_is_created_then_that_is_on_the_disk_of_the_first_node() throws IOException {
        String claim =
                get(NODES).at("/spec/volumeClaimTemplates/0/metadata/name").asText() + "-heliograph-0";

        assertThat(get(BOOTSTRAP).findValuesAsText("claimName")).containsExactly(claim);
        assertThat(server.kubectl(NAMESPACE, "get", "persistentvolumeclaims", "--output=name"))
                .isEqualToIgnoringNewLines("persistentvolumeclaim/" + claim);
    }

    /** Proves that the namespace enforces the standard. */
    @Test
    void when_a_pod_has_no_seccomp_profile_then_it_is_rejected() throws IOException {
        ObjectNode pod = podOf(NODES);
        pod.withObject("/spec/securityContext").remove("seccompProfile");

        assertThatThrownBy(() -> dryRun(pod.toString()))
                .hasMessageContainingAll("Forbidden", "violates PodSecurity \"restricted:latest\"", "seccompProfile");
    }

    /** Proves that field validation is strict. */
    @Test
    void when_a_field_is_misspelled_then_the_manifest_is_rejected() {
        String manifest =
                Documentation.read(MANIFESTS + "/heliograph.yaml").replace("podManagementPolicy", "podManagmentPolicy");

        assertThatThrownBy(() -> dryRun(manifest)).hasMessageContaining("unknown field \"spec.podManagmentPolicy\"");
    }

    /** The workload's pod template, with a volume for each claim template. */
    private static ObjectNode podOf(String workload) throws IOException {
        JsonNode spec = get(workload).path("spec");
        ObjectNode pod = spec.path("template").deepCopy();
        pod.put("apiVersion", "v1").put("kind", "Pod").withObject("/metadata").put("name", "test");
        for (JsonNode claim : spec.path("volumeClaimTemplates")) {
            String name = claim.at("/metadata/name").asText();
            pod.withArray("/spec/volumes")
                    .addObject()
                    .put("name", name)
                    .putObject("persistentVolumeClaim")
                    .put("claimName", name + "-test");
        }
        return pod;
    }

    private static JsonNode get(String object) throws IOException {
        return JSON.readTree(server.kubectl(NAMESPACE, "get", object, "--output=json"));
    }

    private static String apply(Path manifests) {
        return server.kubectl(NAMESPACE, "apply", "--validate=strict", "--filename=" + manifests);
    }

    private static String dryRun(String manifest) throws IOException {
        Path file = Files.writeString(Files.createTempFile(directory, "manifest", ".yaml"), manifest);
        return server.kubectl(NAMESPACE, "apply", "--validate=strict", "--dry-run=server", "--filename=" + file);
    }
}

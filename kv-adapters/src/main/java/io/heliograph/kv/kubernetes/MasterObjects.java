package io.heliograph.kv.kubernetes;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.ServiceSpec;
import io.fabric8.kubernetes.api.model.discovery.v1.Endpoint;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointConditions;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointPort;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.heliograph.kv.Revision;
import io.heliograph.kv.ServiceNames;
import io.heliograph.net.HostLocal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * Builds and reads the two objects of a cluster: a Service without a selector, and its EndpointSlice. Source:
 * Kubernetes documentation, "Services without selectors".
 */
record MasterObjects(KubernetesSettings settings) {

    private static final String MANAGED_BY = "app.kubernetes.io/managed-by";
    private static final String HELIOGRAPH = "heliograph";
    private static final String SLICE_MANAGED_BY = "endpointslice.kubernetes.io/managed-by";
    private static final String SERVICE_NAME = "kubernetes.io/service-name";
    private static final String CLUSTER = "heliograph.io/cluster";

    private static final String REVISION = "heliograph.io/revision";
    private static final String OWNER = "heliograph.io/owner";
    private static final String CREATED_BY = "heliograph.io/created-by";
    private static final String KEYS = "heliograph.io/keys";

    /** Longer than any annotation that Heliograph writes. */
    private static final int MAX_ANNOTATION = 4_096;

    /** More than a master has. Hundreds of short keys would need far more memory than their annotation. */
    private static final int MAX_KEYS = 8;

    /** Connects the port of a Service to that of its EndpointSlice. */
    private static final String PORT_NAME = "sql";

    /**
     * What matters of an EndpointSlice. It is small, however large the object is.
     *
     * @param version its {@code resourceVersion}
     * @param isManaged whether Heliograph has created it
     * @param hasForeignMetadata whether other tools have added labels, annotations, finalizers or owner references
     * @param cluster the alias that it publishes
     * @param owner see {@link io.heliograph.kv.Owner#text}; empty for none
     * @param keys the entries of the last write set, the head first; none after a deletion
     * @param routes where it sends connections, each as {@code SERVICE ADDRESS PORT}
     */
    record Slice(
            String name,
            String version,
            boolean isManaged,
            boolean hasForeignMetadata,
            String cluster,
            String owner,
            Revision revision,
            Map<String, String> keys,
            String addressType,
            List<String> routes) {

        /** Whether it belongs to another cluster whose alias gives the same name. */
        boolean collidesWith(String head) {
            return !cluster.equals(aliasOf(head)) && nameOf(cluster).equals(name);
        }
    }

    static String aliasOf(String head) {
        return head.substring(head.lastIndexOf('/') + 1);
    }

    /** The same name as in Consul, except that it must begin with a letter (RFC 1035). */
    static String nameOf(String head) {
        String name = ServiceNames.of(ServiceNames.DEFAULT, aliasOf(head));
        return Character.isLetter(name.charAt(0))
                ? name
                : ServiceNames.hashed("db-" + ServiceNames.DEFAULT, aliasOf(head));
    }

    String addressType() {
        return settings.isIpv6() ? "IPv6" : "IPv4";
    }

    // ---- a master's keys

    /** Whether the keys name a server; they do not after a deletion, or while they are blank. */
    static boolean namesMaster(Map<String, String> keys) {
        return keys.values().stream().anyMatch(value -> !value.isEmpty());
    }

    private static String value(Map<String, String> keys, String suffix) {
        return keys.keySet().stream()
                .findFirst()
                .map(head -> keys.getOrDefault(head + suffix, ""))
                .orElse("");
    }

    private String address(Map<String, String> keys) {
        return value(keys, settings.isIpv6() ? "/ipv6" : "/ipv4");
    }

    /** Why an EndpointSlice cannot have this master; empty if it can, or the keys name none. */
    Optional<String> problemOf(Map<String, String> keys) {
        String master = value(keys, "");
        if (!namesMaster(keys)) {
            return Optional.empty();
        } else if (address(keys).isEmpty() || !value(keys, "/port").matches("[0-9]{1,5}")) {
            return Optional.of("its master " + master + " has no " + addressType()
                    + " address: correct its DNS record, or the store's ip-family");
        }
        return HostLocal.matches(address(keys))
                ? Optional.of("its master " + master + " has the loopback or link-local address " + address(keys)
                        + ", which no pod can reach: publish an address of the network")
                : Optional.empty();
    }

    /** The {@link Slice#routes} that these keys call for. */
    List<String> routes(String name, Map<String, String> keys) {
        return namesMaster(keys) && problemOf(keys).isEmpty()
                ? List.of(name + " " + address(keys) + " " + value(keys, "/port"))
                : List.of();
    }

    // ---- EndpointSlice

    /**
     * The EndpointSlice that {@link #read} would turn into this one. It has the master of the keys, unless it is to
     * have no routes.
     *
     * @param stored the object to replace, whose other metadata is kept; null if there is none to keep
     */
    EndpointSlice build(Slice slice, @Nullable EndpointSlice stored) {
        ObjectMeta metadata = stored == null ? metadata(slice.name()) : stored.getMetadata();
        metadata.setResourceVersion(slice.version().isEmpty() ? null : slice.version());
        metadata.getLabels().put(SERVICE_NAME, slice.name());
        metadata.getLabels().putAll(labels(EndpointSlice.class));
        ObjectNode keys = KubernetesApi.JSON.createObjectNode();
        slice.keys().forEach(keys::put);
        metadata.getAnnotations()
                .putAll(Map.of(
                        CLUSTER,
                        slice.cluster(),
                        REVISION,
                        slice.revision().toString(),
                        OWNER,
                        slice.owner(),
                        KEYS,
                        keys.toString()));

        EndpointSlice object = new EndpointSlice();
        object.setMetadata(metadata);
        object.setAddressType(slice.addressType());
        if (!slice.routes().isEmpty()) {
            Endpoint endpoint = new Endpoint();
            endpoint.setAddresses(List.of(address(slice.keys())));
            endpoint.setConditions(new EndpointConditions(true, null, null));
            object.setEndpoints(List.of(endpoint));
            object.setPorts(
                    List.of(new EndpointPort(null, PORT_NAME, Integer.valueOf(value(slice.keys(), "/port")), "TCP")));
        }
        return object;
    }

    static void setOwner(EndpointSlice object, String owner) {
        object.getMetadata().getAnnotations().put(OWNER, owner);
    }

    static Slice read(EndpointSlice object) {
        ObjectMeta metadata = object.getMetadata();
        return new Slice(
                metadata.getName(),
                metadata.getResourceVersion(),
                isManaged(object),
                hasForeignMetadata(metadata),
                annotation(metadata, CLUSTER),
                annotation(metadata, OWNER),
                Revision.parse(annotation(metadata, REVISION)),
                parseKeys(annotation(metadata, KEYS)),
                object.getAddressType(),
                routesOf(object));
    }

    private static String annotation(ObjectMeta metadata, String name) {
        String text = orEmpty(metadata.getAnnotations()).getOrDefault(name, "");
        return StringUtils.left(text, MAX_ANNOTATION);
    }

    private static boolean hasForeignMetadata(ObjectMeta metadata) {
        return !Set.of(MANAGED_BY, SLICE_MANAGED_BY, SERVICE_NAME)
                        .containsAll(orEmpty(metadata.getLabels()).keySet())
                || !Set.of(CLUSTER, OWNER, REVISION, KEYS)
                        .containsAll(orEmpty(metadata.getAnnotations()).keySet())
                || !orEmpty(metadata.getFinalizers()).isEmpty()
                || !orEmpty(metadata.getOwnerReferences()).isEmpty();
    }

    private static Map<String, String> parseKeys(String annotation) {
        Map<String, String> keys = new LinkedHashMap<>();
        try {
            KubernetesApi.JSON.readTree(annotation).properties().stream()
                    .limit(MAX_KEYS)
                    .forEach(each -> keys.put(each.getKey(), each.getValue().asText()));
        } catch (JsonProcessingException e) {
            // changed manually; the drift check finds the keys missing
        }
        return keys;
    }

    /**
     * An endpoint that is not ready, or has another port's name, is listed too, but differs from every correct route.
     */
    private static List<String> routesOf(EndpointSlice object) {
        String service = orEmpty(object.getMetadata().getLabels()).get(SERVICE_NAME);
        List<String> routes = new ArrayList<>();
        for (Endpoint endpoint : firstTwo(object.getEndpoints())) {
            boolean isReady = endpoint.getConditions() == null
                    || !Boolean.FALSE.equals(endpoint.getConditions().getReady());
            for (EndpointPort port : firstTwo(object.getPorts())) {
                boolean isUsed = isReady && PORT_NAME.equals(port.getName()) && "TCP".equals(port.getProtocol());
                routes.add(service + " " + String.join(",", firstTwo(endpoint.getAddresses())) + " " + port.getPort()
                        + (isUsed ? "" : " unused"));
            }
        }
        return routes;
    }

    // ---- Service

    Service newService(String name) {
        Service service = new Service();
        service.setMetadata(metadata(name));
        service.getMetadata().setAnnotations(Map.of(CREATED_BY, HELIOGRAPH));
        service.setSpec(new ServiceSpec());
        service.getSpec().setIpFamilies(List.of(addressType()));
        correct(service);
        return service;
    }

    /**
     * Whether a Service has no selector, and has the configured port and the label by which it is listed. Its type and
     * its other settings are the operator's.
     */
    boolean isCorrect(Service service) {
        return orEmpty(service.getSpec().getSelector()).isEmpty() && hasPort(service) && hasLabels(service);
    }

    /** Changes a Service so that it {@link #isCorrect}. */
    void correct(Service service) {
        Map<String, String> labels =
                new LinkedHashMap<>(orEmpty(service.getMetadata().getLabels()));
        labels.put(MANAGED_BY, HELIOGRAPH);
        service.getMetadata().setLabels(labels);
        service.getSpec().setSelector(null);
        if (!hasPort(service)) {
            List<ServicePort> ports = new ArrayList<>(orEmpty(service.getSpec().getPorts()));
            ServicePort own = ports.stream().filter(this::isOwnPort).findFirst().orElseGet(ServicePort::new);
            ports.removeIf(this::isOwnPort);
            own.setName(PORT_NAME);
            own.setPort(settings.port());
            own.setProtocol("TCP");
            ports.add(0, own);
            service.getSpec().setPorts(ports);
        }
    }

    /** Whether this is Heliograph's port, or a port that Kubernetes would not accept beside it. */
    private boolean isOwnPort(ServicePort port) {
        return port.getName() == null
                || PORT_NAME.equals(port.getName())
                || (Objects.equals(port.getPort(), settings.port()) && "TCP".equals(port.getProtocol()));
    }

    private boolean hasPort(Service service) {
        return orEmpty(service.getSpec().getPorts()).stream()
                .anyMatch(port -> PORT_NAME.equals(port.getName())
                        && Objects.equals(port.getPort(), settings.port())
                        && "TCP".equals(port.getProtocol()));
    }

    // ---- both

    private ObjectMeta metadata(String name) {
        ObjectMeta metadata = new ObjectMeta();
        metadata.setName(name);
        metadata.setNamespace(settings.namespace());
        metadata.setLabels(new LinkedHashMap<>(Map.of(MANAGED_BY, HELIOGRAPH)));
        return metadata;
    }

    /** Other tools overwrite labels, but not the annotations. */
    static boolean isManaged(HasMetadata object) {
        Map<String, String> annotations = orEmpty(object.getMetadata().getAnnotations());
        return hasLabels(object) || annotations.containsKey(OWNER) || annotations.containsKey(CREATED_BY);
    }

    /**
     * The labels by which objects are listed. An EndpointSlice needs a second label, because Kubernetes copies the
     * labels of a Service to the EndpointSlices that it creates.
     */
    static Map<String, String> labels(Class<? extends HasMetadata> type) {
        return type == Service.class
                ? Map.of(MANAGED_BY, HELIOGRAPH)
                : Map.of(MANAGED_BY, HELIOGRAPH, SLICE_MANAGED_BY, "heliograph.io");
    }

    /** Selects the EndpointSlices that others have added to these Services. */
    static String foreignSlicesOf(Collection<String> services) {
        return SERVICE_NAME + " in (" + String.join(",", services) + ")," + SLICE_MANAGED_BY + "!=heliograph.io";
    }

    /** Whether an EndpointSlice sends connections somewhere for a Service whose own slice has another name. */
    static boolean divertsConnections(EndpointSlice object) {
        ObjectMeta metadata = object.getMetadata();
        return !orEmpty(object.getEndpoints()).isEmpty()
                && !metadata.getName().equals(orEmpty(metadata.getLabels()).get(SERVICE_NAME));
    }

    static boolean hasLabels(HasMetadata object) {
        return orEmpty(object.getMetadata().getLabels())
                .entrySet()
                .containsAll(labels(object.getClass()).entrySet());
    }

    /** Two elements are enough to tell one endpoint, address or port from several. */
    private static <T> List<T> firstTwo(@Nullable List<T> list) {
        return orEmpty(list).stream().limit(2).toList();
    }

    private static <T> List<T> orEmpty(@Nullable List<T> list) {
        return list == null ? List.of() : list;
    }

    private static Map<String, String> orEmpty(@Nullable Map<String, String> map) {
        return map == null ? Map.of() : map;
    }
}

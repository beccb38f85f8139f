package io.heliograph.daemon.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.heliograph.daemon.cli.client.ApiClient;
import io.heliograph.daemon.cli.terminal.StreamingJson;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds a JSON request body from the options that were given: null, an unset flag and an empty list add no field. */
final class RequestBody {

    /** The option value that clears a setting. */
    static final String NONE = "none";

    private final ObjectNode json = ApiClient.object();

    RequestBody put(String field, @Nullable String value) {
        if (value != null) {
            json.put(field, value);
        }
        return this;
    }

    RequestBody put(String field, @Nullable Long value) {
        if (value != null) {
            json.put(field, value);
        }
        return this;
    }

    RequestBody put(String field, @Nullable Boolean value) {
        if (value != null) {
            json.put(field, value);
        }
        return this;
    }

    /** {@code @DC} goes into the field whose name continues with {@code DataCentre}. */
    RequestBody serverOrDataCentre(String field, @Nullable String value) {
        return value != null && value.startsWith("@")
                ? put(field + "DataCentre", value.substring(1))
                : put(field, value);
    }

    RequestBody flag(String field, boolean isSet) {
        return isSet ? put(field, true) : this;
    }

    RequestBody list(String field, List<String> values) {
        if (!values.isEmpty()) {
            json.set(field, ApiClient.texts(values));
        }
        return this;
    }

    /** A list that replaces the current one; {@code none} alone stands for the empty list. */
    RequestBody replacement(String field, List<String> values) {
        if (values.equals(List.of(NONE))) {
            json.putArray(field);
            return this;
        }
        return list(field, values);
    }

    /** Adds the data centres that {@code HOST:PORT@DC} arguments declare; {@code @none} clears a declaration. */
    RequestBody dataCentres(List<String> servers) {
        for (String server : servers) {
            if (server.contains("@")) {
                String dataCentre = server.substring(server.indexOf('@') + 1);
                json.withObjectProperty("dataCentres")
                        .put(address(server), dataCentre.equals(NONE) ? null : dataCentre);
            }
        }
        return this;
    }

    /** The {@code HOST:PORT} of a {@code HOST:PORT[@DC]} argument. */
    static String address(String server) {
        return server.contains("@") ? server.substring(0, server.indexOf('@')) : server;
    }

    static List<String> addresses(List<String> servers) {
        return servers.stream().map(RequestBody::address).distinct().toList();
    }

    ObjectNode json() {
        return json;
    }

    String text() {
        return StreamingJson.text(json);
    }
}

package io.heliograph.daemon.http.write;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.net.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a problem that tell the client whether its write may have been applied.
 *
 * @param actual the cluster's master, if it is the reason
 */
@ResponseSchema(value = "Problem", isPart = true)
public record NotCommitted(
        String outcome,
        @JsonInclude(Include.NON_NULL) @Nullable HostPort actual) {
    public static final NotCommitted REFUSED = new NotCommitted("refused", null);
    public static final NotCommitted UNKNOWN = new NotCommitted("unknown", null);
    public static final NotCommitted PARTIAL = new NotCommitted("partial", null);
}

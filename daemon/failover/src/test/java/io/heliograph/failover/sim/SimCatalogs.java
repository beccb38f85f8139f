package io.heliograph.failover.sim;

import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Schemas;
import io.heliograph.failover.db.Tables;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The schemas and the tables outside InnoDB of the simulated servers. */
public final class SimCatalogs {
    /** The servers on which the admin user sees no schema and no table. */
    public final Set<SimServer> hidden = new HashSet<>();

    public boolean isDdlRunning;
    public Runnable afterListing = () -> {};

    /** How many listings of schemas or tables the servers have answered. */
    public int reads;

    private record Ddl(String schema, boolean creates) {}

    private final Map<SimServer.Transaction, Ddl> logged = new HashMap<>();
    private final Map<SimServer, Set<String>> unlogged = new HashMap<>();
    private final Map<SimServer, List<Tables.Engine>> engines = new HashMap<>();

    /** The schemas that a server has got without its binary log. Mutable. */
    public Set<String> unlogged(SimServer server) {
        return unlogged.computeIfAbsent(server, unused -> new HashSet<>(Set.of("shop")));
    }

    /** Mutable. */
    public List<Tables.Engine> engines(SimServer server) {
        return engines.computeIfAbsent(server, unused -> new ArrayList<>());
    }

    /** Creates or drops a schema with a transaction that replicates. */
    public void runDdl(SimServer master, String schema, boolean creates) {
        master.write();
        List<SimServer.Transaction> all = master.transactions();
        logged.put(all.get(all.size() - 1), new Ddl(schema, creates));
    }

    void copy(SimServer donor, SimServer recipient) {
        unlogged.put(recipient, new HashSet<>(unlogged(donor)));
        engines.put(recipient, new ArrayList<>(engines(donor)));
    }

    Schemas schemas(SimServer server) {
        reads++;
        Set<String> names = new HashSet<>(unlogged(server));
        server.transactions().stream().map(logged::get).filter(Objects::nonNull).forEach(ddl -> {
            if (ddl.creates()) {
                names.add(ddl.schema());
            } else {
                names.remove(ddl.schema());
            }
        });
        afterListing.run();
        boolean isHidden = hidden.contains(server);
        return new Schemas(
                isHidden ? Set.of() : names,
                isHidden ? new MissingPrivileges(List.of("SHOW DATABASES"), "admin") : MissingPrivileges.NONE,
                logged.size(),
                isDdlRunning,
                server.status(),
                server.status());
    }

    Tables tables(SimServer server) {
        reads++;
        return hidden.contains(server)
                ? Tables.unknown("a grant is missing", Duration.ZERO)
                : new Tables(List.copyOf(engines(server)), "", Duration.ZERO);
    }
}

package io.heliograph.db;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a database server says about itself: who it is, what it has, what it may do, whom it follows, and how it is set up. Observation and
 * moves ask the same question.
 *
 * @param id {@code server_uuid} of MySQL, {@code server_id} of MariaDB, or {@code system_identifier} of PostgreSQL, which all
 *     servers of a cluster share; empty if unknown. MariaDB's is unique in one replication group at most
 * @param run when its process was started, by its own clock; empty if unknown
 * @param starts rises with each start on the same data: the number of MariaDB's binary log file; 0 if unknown
 * @param timeline of PostgreSQL, which rises with each promotion; 0 for others
 * @param position the transactions that another server needs to continue from here
 * @param history more transactions that it has
 * @param received how much it has received from its source; changes while the source writes
 * @param replicas number of replicas that are connected to it; -1 if unknown
 * @param isWritable whether it accepts writes
 * @param sources the servers that it replicates from; usually at most one
 * @param unfit why it cannot follow another server; empty if it can
 * @param obstacles why it cannot become the master; empty if it can
 * @param hindrances why an automatic failover would take long, or could lose writes; empty if nothing is in its way
 * @param stuck clients whose writes do not end; null for none
 * @param started when its process was started, by the clock of this node, in milliseconds since 1970; 0 if unknown
 * @param settings variables of MySQL or MariaDB that moves depend on, and the account of this node
 */
@JsonAutoDetect(isGetterVisibility = JsonAutoDetect.Visibility.NONE)
public record Server(
        String id,
        String run,
        int starts,
        int timeline,
        History position,
        History history,
        String received,
        int replicas,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isWritable,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Source> sources,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> unfit,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> obstacles,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> hindrances,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Waiting stuck,
        @JsonIgnore long started,
        @JsonIgnore Map<String, String> settings) {

    /** A server that does not respond. */
    public static final Server UNKNOWN = of("", "", History.NONE);

    private static final long DAY_MILLIS = 86_400_000;
    /** A replica that takes a silent master for alive for longer delays each failover. */
    private static final int MAX_SILENCE_SECONDS = 10;

    /**
     * Clients whose writes do not end, although the server responds.
     *
     * @param seconds how long the first one has waited
     */
    public record Waiting(Cause cause, int clients, int seconds) {

        /** Why writes wait; the first that applies. */
        public enum Cause {
            FULL_DISK("its disk is full"),
            ACKNOWLEDGEMENT("too few replicas acknowledge them"),
            LOCK("a connection holds a lock on all tables, as backups do"),
            COMMIT("they do not reach its binary log");

            private final String text;

            Cause(String text) {
                this.text = text;
            }
        }

        @Override
        public String toString() {
            return clients + (clients == 1 ? " write has" : " writes have") + " waited for " + seconds + " s, because "
                    + cause.text;
        }
    }

    /**
     * A server that another one replicates from.
     *
     * @param id {@link Server#id} of it; empty if unknown
     * @param host host name or IP address as configured there; empty if unknown
     * @param isReceiving whether writes arrive and are applied now
     * @param isStarted whether it receives writes, or tries to
     * @param isApplying whether it applies what it has received
     * @param lagSeconds as the server reports it; -1 if unknown
     * @param retrieved the transactions that have arrived
     * @param error why it does not replicate; empty if it does, or if nobody knows
     */
    public record Source(
            String id,
            String host,
            int port,
            boolean isReceiving,
            boolean isStarted,
            boolean isApplying,
            int lagSeconds,
            @JsonIgnore History retrieved,
            String error) {

        /** Nodes do not tell each other what has arrived. */
        public Source {
            retrieved = Objects.requireNonNullElse(retrieved, History.NONE);
        }

        public static Source of(String id, String host, int port, boolean isReceiving) {
            return new Source(id, host, port, isReceiving, true, true, -1, History.NONE, "");
        }
    }

    /** The JSON between nodes omits empty lists and the settings. */
    public Server {
        sources = Objects.requireNonNullElse(sources, List.of());
        unfit = Objects.requireNonNullElse(unfit, List.of());
        obstacles = Objects.requireNonNullElse(obstacles, List.of());
        hindrances = Objects.requireNonNullElse(hindrances, List.of());
        settings = Objects.requireNonNullElse(settings, Map.of());
    }

    /** What is remembered of a server. */
    public static Server of(String id, String run, int starts, int timeline, History position, History history) {
        return new Server(
                id, run, starts, timeline, position, history, "", -1, false, List.of(), List.of(), List.of(), List.of(),
                null, 0, Map.of());
    }

    public static Server of(String id, String run, History position) {
        return of(id, run, 0, 0, position, History.NONE);
    }

    /** Who it is and what it has, without its role. */
    public Server remembered() {
        return of(id, run, starts, timeline, position, history);
    }

    public Server with(boolean writable, List<Source> from) {
        return new Server(
                id,
                run,
                starts,
                timeline,
                position,
                history,
                received,
                replicas,
                writable,
                from,
                unfit,
                obstacles,
                hindrances,
                stuck,
                started,
                settings);
    }

    private Server with(List<String> found, @Nullable Waiting clients) {
        return new Server(
                id,
                run,
                starts,
                timeline,
                position,
                history,
                received,
                replicas,
                isWritable,
                sources,
                unfit,
                obstacles,
                found,
                clients,
                started,
                settings);
    }

    Server with(@Nullable Waiting clients) {
        return with(hindrances, clients);
    }

    /** The transactions that it has. */
    public History executed() {
        return position.having(history);
    }

    /** Those, and others that have arrived. */
    public History retrieved() {
        return sources.isEmpty()
                ? executed()
                : position.and(sources.get(0).retrieved()).having(history);
    }

    /** The transactions that began on it. */
    public History begun() {
        return position.of(id);
    }

    /** The same, also if other servers have written since; only MariaDB tells them apart. */
    public History begunEver() {
        return history.isUnknown() ? begun() : history.of(id);
    }

    /** How far it is behind; -1 if unknown. */
    public int lagSeconds() {
        return sources.isEmpty() ? -1 : sources.get(0).lagSeconds();
    }

    /** Whether it receives and applies, or tries to. */
    public boolean isReplicating() {
        return !sources.isEmpty() && sources.stream().allMatch(source -> source.isStarted() && source.isApplying());
    }

    /** Whether others can replicate from it. */
    public boolean canLead() {
        return unfit.isEmpty() && obstacles.isEmpty();
    }

    /** Whether it is the same process as before. */
    public boolean isSameRun(Server other) {
        return run.equals(other.run) && (id.isEmpty() || other.id.isEmpty() || id.equals(other.id));
    }

    /** Whether it was not restarted, or still has what it had. */
    public boolean continues(Server before) {
        return run.equals(before.run)
                || (executed().hasAllOf(before.position)
                        // MySQL without GTIDs has only its server_uuid
                        && (!before.position.isUnknown() || before.id.isEmpty() || before.id.equals(id))
                        && isStartedAfter(before));
    }

    /** Whether it is the same server as before, although it may have lost transactions. */
    public boolean isSameServerAs(Server before) {
        return !before.id.isEmpty()
                && before.id.equals(id)
                && isStartedAfter(before)
                && !before.executed().isForeignTo(executed());
    }

    private boolean isStartedAfter(Server before) {
        return before.starts == 0 || starts == 0 || starts > before.starts;
    }

    /** Whether it has the same role as before. */
    public boolean hasRoleOf(Server before) {
        return isWritable == before.isWritable
                && (stuck == null) == (before.stuck == null)
                && isSameRun(before)
                && role().equals(before.role());
    }

    /** Whether it is configured to replicate from the same addresses as the other one, and from at least one. */
    public boolean hasSourcesOf(Server other) {
        return !sources.isEmpty() && addresses().equals(other.addresses());
    }

    private List<String> addresses() {
        return sources.stream()
                .map(source -> source.host() + " " + source.port())
                .toList();
    }

    private List<Source> role() {
        return sources.stream()
                .map(source -> Source.of(source.id, source.host, source.port, source.isReceiving))
                .toList();
    }

    // ---- semi-synchronous replication

    /** Name of a variable: there are older and newer ones. */
    public String semiSync(boolean isSource, String setting) {
        String newer = "rpl_semi_sync_" + (isSource ? "source_" : "replica_") + setting;
        return settings.containsKey(newer) ? newer : "rpl_semi_sync_" + (isSource ? "master_" : "slave_") + setting;
    }

    static boolean isOn(@Nullable String setting) {
        return setting != null && List.of("1", "ON").contains(setting.toUpperCase(Locale.ROOT));
    }

    /** Whether it can be source and replica in semi-synchronous replication. */
    public boolean knowsSemiSync() {
        return settings.containsKey(semiSync(true, "enabled")) && settings.containsKey(semiSync(false, "enabled"));
    }

    /** Whether its source can wait for it. */
    public boolean isAcknowledging() {
        return isOn(settings.get(semiSync(false, "enabled")));
    }

    /** Whether its writes wait for replicas. */
    public boolean isWaiting() {
        return isOn(settings.get(semiSync(true, "enabled")));
    }

    /** How long a write waits. MariaDB's longest timeout is the largest number without a sign. */
    public long waitMillis() {
        long millis = Long.parseUnsignedLong(settings.getOrDefault(semiSync(true, "timeout"), "10000"));
        return millis < 0 ? Long.MAX_VALUE : millis;
    }

    /** Name of the variable with the acknowledgements that a write needs. MariaDB has none. */
    public String neededVariable() {
        return settings.containsKey("rpl_semi_sync_source_enabled")
                ? "rpl_semi_sync_source_wait_for_replica_count"
                : "rpl_semi_sync_master_wait_for_slave_count";
    }

    public int neededAcknowledgements() {
        return Integer.parseInt(settings.getOrDefault(neededVariable(), "1"));
    }

    /** Acknowledgements that its own writes wait for, as long as it takes; 0 for none. */
    public int fence() {
        return isWaiting() && waitMillis() >= DAY_MILLIS ? Math.max(1, neededAcknowledgements()) : 0;
    }

    /** Adds what hinders an automatic failover in its present role. */
    Server withHindrances() {
        List<String> found = new ArrayList<>();
        if (!sources.isEmpty() && isSlowToNotice()) {
            found.add("waits " + silenceSeconds() + " s for a silent master; set slave_net_timeout to a few seconds");
        } else if (sources.isEmpty() && !isWaiting()) {
            found.add("does not wait for replicas, so that writes can be lost: semi-synchronous replication is off");
        } else if (sources.isEmpty()) {
            String waitPoint = semiSync(true, "wait_point");
            if (fence() == 0) {
                found.add("would go on alone when it is cut off: " + semiSync(true, "timeout") + " is below a day");
            }
            if (!"AFTER_SYNC".equals(settings.get(waitPoint))) {
                found.add("shows others writes that can be lost: " + waitPoint + " is not AFTER_SYNC");
            }
            String alone = aloneVariable();
            if (!isOn(settings.getOrDefault(alone, "1"))) {
                found.add("goes on alone when all replicas are gone: " + alone + " is off");
            }
        }
        return with(found, stuck);
    }

    /** Name of the variable that keeps writes waiting although no replica is connected. */
    public String aloneVariable() {
        return settings.containsKey("rpl_semi_sync_source_enabled")
                ? "rpl_semi_sync_source_wait_no_replica"
                : "rpl_semi_sync_master_wait_no_slave";
    }

    /** Whether it takes a silent master for alive for too long. */
    public boolean isSlowToNotice() {
        return silenceSeconds() > MAX_SILENCE_SECONDS;
    }

    private int silenceSeconds() {
        return Integer.parseInt(
                settings.getOrDefault("slave_net_timeout", settings.getOrDefault("replica_net_timeout", "60")));
    }

    // ---- version

    public boolean isMariaDb() {
        return settings.getOrDefault("version", "").contains("MariaDB");
    }

    /** Major and minor version, such as 10.11. */
    public String version() {
        return settings.getOrDefault("version", "").replaceAll("^(\\d+\\.\\d+).*", "$1");
    }

    public static boolean isOlder(String one, String other) {
        return Arrays.compare(numbers(one), numbers(other)) < 0;
    }

    /** Of 10.11.6-MariaDB, 10 and 11. */
    private static int[] numbers(String version) {
        return Arrays.stream(version.replaceAll("^(\\d+\\.\\d+).*", "$1").split("\\."))
                .filter(part -> !part.isEmpty())
                .mapToInt(Integer::parseInt)
                .toArray();
    }
}

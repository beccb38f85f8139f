package io.heliograph.failover.db.client;

import io.heliograph.failover.db.MissingPrivileges;
import io.heliograph.failover.db.Schemas;
import io.heliograph.failover.db.ServerStatus;
import io.heliograph.failover.db.Tables;
import io.heliograph.kv.ServerText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.commons.lang3.StringUtils;

/**
 * The queries for the {@link Schemas} and {@link Tables} of a server. {@code information_schema} silently omits what
 * the user has no privilege on, so each result says whether it is complete.
 */
final class CatalogQueries {
    static final List<String> SYSTEM_SCHEMAS = List.of("information_schema", "mysql", "performance_schema", "sys");

    /** MariaDB lists every directory as a schema. One that no statement can have created gets this prefix. */
    private static final String DIRECTORY_PREFIX = "#mysql50#";

    /** Fits into one response, even with the longest names. */
    private static final int SCHEMAS_PER_PAGE = 4_000;

    private static final int MAX_PAGES = 25;
    private static final int MAX_ENGINES = 10;
    private static final int MAX_TABLES_PER_ENGINE = 10;

    static final Duration FULL_SCAN = Duration.ofSeconds(10);

    /** For a check that only warns, and for which an operator waits. */
    static final Duration QUICK_SCAN = Duration.ofSeconds(1);

    private static final Set<String> TIMEOUT_ERRORS = Set.of("1969", "3024");

    private static final String SCHEMAS = """
            select schema_name as name from information_schema.schemata where cast(schema_name as binary) > x'%s'
            order by cast(schema_name as binary) limit %d""";

    /** Other nodes send this text, too. */
    private static final String RUNNING_DDL = """
            select 1 from information_schema.processlist where user <> substring_index(user(), '@', 1)
            and lower(left(info, 1000)) regexp '(create|replace|drop)[[:space:]]+(database|schema)' limit 1""";

    /** With only these columns, neither product opens a table. BLACKHOLE and FEDERATED store no rows. */
    private static final String TABLES = """
            /*M! set statement group_concat_max_len = 4096, max_statement_time = %d for */
            select /*+ max_execution_time(%d) set_var(group_concat_max_len = 4096) */ engine as engine, count(*) as total,
              group_concat(table_schema, '.', table_name order by table_schema, table_name separator 0x0a) as names
            from information_schema.tables
            where cast(table_schema as binary) not in ('%s') and engine not in ('InnoDB', 'BLACKHOLE', 'FEDERATED')
            group by engine order by engine""";

    private CatalogQueries() {}

    /** Connects if necessary. The order of the queries is what {@link Schemas} promises. */
    static Schemas schemas(AdminSession admin) throws ServerError, IOException {
        ServerStatus before = admin.status();
        List<String> either = List.of(Privileges.SHOW_DATABASES, Privileges.LIST_TABLES);
        MissingPrivileges missing = Privileges.missing(admin.session(), either).equals(either)
                ? admin.ofOwnAccount(List.of(Privileges.SHOW_DATABASES))
                : MissingPrivileges.NONE;
        Set<String> names = schemaNames(admin);
        long ddlCount = admin.run("show global status where variable_name in ('Com_create_db', 'Com_drop_db')").stream()
                .mapToLong(row -> Long.parseLong(row.getOrDefault("Value", "0")))
                .sum();
        boolean isDdlRunning = !admin.run(RUNNING_DDL).isEmpty();
        return new Schemas(names, missing, ddlCount, isDdlRunning, before, admin.refresh());
    }

    private static Set<String> schemaNames(AdminSession admin) throws ServerError, IOException {
        Set<String> names = new HashSet<>();
        String last = "";
        for (int page = 0; page < MAX_PAGES; page++) {
            List<Map<String, String>> rows = admin.run(SCHEMAS.formatted(
                    HexFormat.of().formatHex(last.getBytes(StandardCharsets.UTF_8)), SCHEMAS_PER_PAGE));
            for (Map<String, String> row : rows.subList(0, Math.min(rows.size(), SCHEMAS_PER_PAGE))) {
                String name = row.getOrDefault("name", "");
                last = StringUtils.left(name, Schemas.MAX_NAME_LENGTH);
                if (!SYSTEM_SCHEMAS.contains(last)
                        && !last.startsWith(DIRECTORY_PREFIX)
                        && !last.equals("lost+found")) {
                    names.add(last);
                }
            }
            if (rows.size() < SCHEMAS_PER_PAGE) {
                return Collections.unmodifiableSet(names);
            }
        }
        throw new ServerError("it has too many schemas to compare: the limit is " + MAX_PAGES * SCHEMAS_PER_PAGE);
    }

    /**
     * Needs an open session. Later statuses of the server include the result.
     *
     * @param limit whole seconds, after which the server itself ends the scan
     */
    static Tables tables(AdminSession admin, Duration limit) throws ServerError, IOException {
        ServerSession session = admin.session();
        MissingPrivileges missing = admin.ofOwnAccount(Privileges.missing(session, List.of(Privileges.LIST_TABLES)));
        String query = TABLES.formatted(limit.toSeconds(), limit.toMillis(), String.join("', '", SYSTEM_SCHEMAS));
        long begin = System.nanoTime();
        try {
            List<Tables.Engine> engines = session.run(query, limit.plus(AdminSession.TIMEOUT)).stream()
                    .limit(MAX_ENGINES)
                    .map(CatalogQueries::engine)
                    .toList();
            Tables tables = new Tables(
                    engines,
                    missing.isEmpty() ? "" : "the admin user does not see all tables; " + missing.advice(),
                    Duration.ofNanos(System.nanoTime() - begin));
            admin.remember(tables, false);
            return tables;
        } catch (ServerError e) {
            if (!TIMEOUT_ERRORS.contains(e.code())) {
                throw e;
            }
            Tables unknown = Tables.unknown("listing its tables takes more than " + limit.toSeconds() + " s", limit);
            admin.remember(unknown, true);
            return unknown;
        }
    }

    private static Tables.Engine engine(Map<String, String> row) {
        return new Tables.Engine(
                ServerText.name(row.getOrDefault("engine", "")),
                row.getOrDefault("names", "")
                        .lines()
                        .limit(MAX_TABLES_PER_ENGINE)
                        .map(ServerText::name)
                        .toList(),
                Integer.parseInt(row.getOrDefault("total", "0")));
    }
}

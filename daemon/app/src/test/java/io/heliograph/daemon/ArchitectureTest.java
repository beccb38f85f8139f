package io.heliograph.daemon;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.node.ProcessFailStop;
import io.heliograph.failover.db.Flavor;
import io.heliograph.net.HostPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Enforces the dependencies between packages in all modules, and keeps the deterministic ones deterministic. */
@Tag("ci")
class ArchitectureTest {

    private static final String ROOT = "io.heliograph.";
    private static final String DAEMON = ROOT + "daemon";
    private static final String FAILOVER = ROOT + "failover";

    /** The packages of the controller that decide, lowest first. */
    private static final List<String> RULES =
            List.of("topology", "detect", "plan", "rebuild", "roles", "reparent", "status");

    /** The packages of the controller that run without a clock, threads or I/O, lowest first. */
    private static final List<String> CORE = Stream.of(List.of("model", "explain"), RULES, List.of("control"))
            .flatMap(List::stream)
            .toList();

    private static final String[] CLIENT_LIBRARIES = {
        "com.orbitz..",
        "retrofit2..",
        "org.apache.curator..",
        "org.apache.zookeeper..",
        "java.sql..",
        "javax.sql..",
        "com.zaxxer..",
        "org.sqlite..",
        "org.mariadb..",
        "org.postgresql..",
        "io.etcd..",
        "io.grpc..",
        "io.fabric8.."
    };
    private static final String[] ADAPTERS = {
        ROOT + "kv.consul..", ROOT + "kv.zookeeper..", ROOT + "kv.jdbc..", ROOT + "kv.etcd..", ROOT + "kv.kubernetes.."
    };

    /** Each package, and exactly the packages that it uses. An indented line continues the previous one. */
    private static final String DEPENDENCIES = """
            kv:
            kv.consul: kv net
            kv.etcd: kv
            kv.jdbc: kv net
            kv.kubernetes: kv net
            kv.zookeeper: kv
            net:
            format:
            command: kv net format command.failover
            command.failover: net command.remedy
            command.remedy: net
            fsm: kv net format command command.failover
            raft:
            raft.atomix: kv raft raft.atomix.log raft.atomix.membership raft.atomix.server raft.atomix.snapshot raft.net
            raft.atomix.log: raft
            raft.atomix.membership: raft raft.atomix.log raft.net
            raft.atomix.server: raft raft.atomix.log raft.atomix.membership raft.atomix.snapshot raft.net
            raft.atomix.snapshot: raft raft.atomix.log raft.atomix.membership
            raft.net: kv net raft
            core.auth: command fsm
            core.condition: net command.remedy
            core.config: kv kv.consul kv.etcd kv.jdbc kv.kubernetes kv.zookeeper net command command.failover raft
                raft.net core.auth core.layout core.text
            core.delivery: kv net command command.remedy fsm raft core.condition core.group core.layout
            core.group: format raft
            core.layout: kv net command
            core.log: command.remedy core.condition core.config core.text
            core.masters: kv net command command.failover command.remedy fsm raft core.condition core.group
            core.process: core.text
            core.stores: kv kv.consul kv.etcd kv.jdbc kv.kubernetes kv.zookeeper net core.condition core.config
                core.delivery core.layout core.text
            core.text:
            failover.control: kv net command command.failover fsm core.condition failover.control.decide
                failover.control.diagnose failover.control.execute failover.control.probe failover.control.step
                failover.db failover.model failover.reparent failover.roles failover.status failover.topology
            failover.control.decide: net command command.failover fsm core.condition failover.control.probe
                failover.control.step failover.db failover.explain failover.model failover.plan failover.rebuild
                failover.reparent failover.status failover.topology
            failover.control.diagnose: kv net command command.failover fsm core.condition failover.control.probe
                failover.control.step failover.db failover.detect failover.explain failover.model failover.roles
                failover.status failover.topology
            failover.control.execute: kv net command command.failover command.remedy fsm failover.control.probe
                failover.control.step failover.db failover.explain failover.model failover.plan failover.rebuild
                failover.reparent failover.roles failover.topology
            failover.control.probe: kv net command command.failover fsm core.condition failover.control.step failover.db
                failover.detect failover.model failover.plan failover.rebuild failover.roles failover.topology
            failover.control.step: net command command.failover fsm failover.db failover.model failover.topology
            failover.db: kv net command.failover
            failover.db.client: kv net failover.db
            failover.detect: net command command.failover fsm core.condition failover.db failover.explain failover.model
                failover.topology
            failover.explain: kv net command command.failover command.remedy fsm core.condition failover.db
                failover.model
            failover.model: net command command.failover command.remedy fsm core.condition failover.db
            failover.plan: net command command.failover command.remedy fsm core.condition failover.db failover.explain
                failover.model failover.topology
            failover.preflight: kv net command command.failover fsm raft core.group core.masters failover.db
                failover.db.client failover.explain failover.model failover.plan failover.rebuild failover.reparent
                failover.roles failover.runtime failover.topology
            failover.rebuild: net command command.failover command.remedy fsm failover.db failover.explain
                failover.model failover.plan failover.topology
            failover.reparent: kv net command command.failover command.remedy fsm failover.db failover.explain
                failover.model failover.plan failover.rebuild failover.roles failover.topology
            failover.roles: kv net command command.failover command.remedy fsm failover.db failover.explain
                failover.model failover.plan failover.rebuild failover.topology
            failover.runtime: net command command.failover fsm raft core.condition core.group core.masters core.process
                core.text failover.control failover.control.step failover.db failover.db.client failover.explain
                failover.model failover.plan failover.status failover.topology kv
            failover.status: net command command.failover command.remedy fsm core.condition failover.db failover.detect
                failover.explain failover.model failover.plan failover.rebuild failover.reparent failover.roles
                failover.topology
            failover.topology: net command command.failover command.remedy fsm core.condition failover.db
                failover.explain failover.model
            daemon.admin: kv net command command.failover fsm raft core.auth core.config core.group core.masters
                failover.db failover.db.client failover.detect failover.explain failover.model failover.preflight
                failover.roles failover.runtime failover.topology daemon.json
            daemon.cli: kv net command command.failover command.remedy raft core.auth core.config core.delivery core.log
                core.text failover.db failover.db.client failover.explain daemon daemon.admin daemon.cli.client
                daemon.cli.terminal daemon.http.server daemon.init daemon.json daemon.node daemon.orchestrator
            daemon.cli.client: kv net raft.net core.config core.text daemon.cli.terminal
            daemon.cli.terminal: core.text
            daemon.debug: kv net command.failover fsm core.config core.log core.text failover.db failover.model
                failover.runtime
            daemon.health: kv net command command.failover command.remedy fsm raft core.condition core.config
                core.delivery core.group failover.explain failover.model failover.runtime daemon.json
            daemon.http: core.auth core.config core.delivery core.masters failover.preflight daemon.admin daemon.debug
                daemon.health daemon.http.orchestrator daemon.http.server daemon.http.v1 daemon.http.write
                daemon.metrics
            daemon.http.orchestrator: kv net command command.failover fsm raft core.auth core.condition core.config
                core.group core.masters failover.db failover.explain failover.model failover.plan failover.preflight
                failover.runtime failover.topology daemon.admin daemon.http.server daemon.http.v1 daemon.http.write
                daemon.orchestrator
            daemon.http.server: kv net fsm raft.net core.auth core.config core.masters core.text daemon.json
                daemon.orchestrator
            daemon.http.v1: kv net command command.failover command.remedy fsm raft core.auth core.condition core.config
                core.delivery core.group core.masters failover.db failover.explain failover.model failover.plan
                failover.preflight failover.rebuild failover.roles failover.runtime failover.status failover.topology
                daemon.admin daemon.debug daemon.health daemon.http.server daemon.http.write daemon.json daemon.metrics
                daemon.notify
            daemon.http.write: kv net command fsm raft core.auth core.condition core.config core.delivery core.group
                core.masters failover.explain daemon.health daemon.http.server daemon.json
            daemon.init: kv kv.consul kv.etcd kv.zookeeper net core.auth core.config
            daemon.json:
            daemon.metrics: kv net command.failover fsm raft core.condition core.config core.delivery core.log core.text
                failover.model daemon.health
            daemon.node: kv net command command.remedy fsm raft raft.atomix raft.atomix.snapshot raft.net core.auth
                core.condition core.config core.delivery core.log core.stores daemon.metrics
            daemon.notify: kv net command command.failover command.remedy fsm raft core.condition core.config core.group
                core.masters core.process core.text failover.explain daemon.health
            daemon.orchestrator: kv core.auth core.config core.text
            """;

    private static JavaClasses classes = new ClassFileImporter().importClasses();

    @BeforeAll
    static void importMainClasses() {
        classes = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(location -> !location.contains("/io/heliograph/testing/"))
                .importPackages("io.heliograph");
    }

    private static GivenClassesConjunction in(String... packages) {
        return noClasses().that().resideInAnyPackage(packages);
    }

    private static GivenClassesConjunction inController(List<String> packages) {
        return in(packages.stream().map(name -> FAILOVER + "." + name + "..").toArray(String[]::new));
    }

    private static List<Path> sourcesOf(List<String> packages) throws IOException {
        Path root = Path.of("../failover/src/main/java", FAILOVER.split("\\."));
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(file -> Files.isRegularFile(file)
                            && packages.stream().anyMatch(name -> file.startsWith(root.resolve(name))))
                    .toList();
        }
    }

    private static void hold(ArchRule rule) {
        rule.check(classes);
    }

    @Test
    void when_a_package_uses_others_then_they_are_the_listed_ones() {
        Map<String, Set<String>> used = new TreeMap<>();
        for (JavaClass type : classes) {
            Set<String> targets = used.computeIfAbsent(type.getPackageName(), name -> new TreeSet<>());
            type.getDirectDependenciesFromSelf().stream()
                    .map(Dependency::getTargetClass)
                    .map(JavaClass::getPackageName)
                    .filter(name -> name.startsWith(ROOT) && !name.equals(type.getPackageName()))
                    .forEach(targets::add);
        }
        used.remove(DAEMON); // wires all others

        Map<String, Set<String>> allowed = allowed();
        assertThat(allowed.keySet()).isEqualTo(used.keySet());
        assertSoftly(softly -> used.forEach((name, targets) -> softly.assertThat(targets)
                .as("packages that %s uses", name)
                .containsExactlyInAnyOrderElementsOf(allowed.get(name))));
    }

    private static Map<String, Set<String>> allowed() {
        Map<String, Set<String>> allowed = new TreeMap<>();
        for (String entry : DEPENDENCIES.split("\n(?! )", -1)) {
            List<String> names = Pattern.compile("[a-z0-9.]+")
                    .matcher(entry)
                    .results()
                    .map(name -> ROOT + name.group())
                    .toList();
            if (!names.isEmpty()) {
                allowed.put(names.get(0), new TreeSet<>(names.subList(1, names.size())));
            }
        }
        return allowed;
    }

    @Test
    void when_packages_depend_on_each_other_then_they_form_no_cycle() {
        hold(slices().assignedFrom(new EachPackage()).should().beFreeOfCycles());
    }

    private static final class EachPackage implements SliceAssignment {

        @Override
        public SliceIdentifier getIdentifierOf(JavaClass type) {
            return type.getPackageName().startsWith(ROOT)
                    ? SliceIdentifier.of(type.getPackageName())
                    : SliceIdentifier.ignore();
        }

        @Override
        public String getDescription() {
            return "packages";
        }
    }

    @Test
    void when_atomix_is_used_then_only_by_its_package() {
        hold(noClasses()
                .that(not(resideInAPackage(ROOT + "raft.atomix..")))
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.atomix.."));
    }

    @Test
    void when_a_client_library_is_used_then_only_by_its_store_adapter() {
        hold(noClasses()
                .that(not(resideInAnyPackage(ADAPTERS)))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(CLIENT_LIBRARIES));
        hold(noClasses()
                .that(not(resideInAnyPackage(ROOT + "kv.consul..", DAEMON + ".cli.client", DAEMON + ".notify")))
                .should()
                .dependOnClassesThat()
                .resideInAPackage("okhttp3.."));
    }

    @Test
    void when_the_configuration_uses_an_adapter_then_only_its_settings() {
        hold(in(ROOT + "core.config")
                .should()
                .dependOnClassesThat(resideInAnyPackage(ADAPTERS)
                        .and(not(DescribedPredicate.describe(
                                "settings", type -> type.getName().matches(".*Settings(\\$\\w+)?"))))));
    }

    @Test
    void when_commands_are_applied_then_without_clock_randomness_threads_and_files() {
        GivenClassesConjunction deterministic =
                in(ROOT + "command..", ROOT + "fsm..").or().areAssignableTo(HostPort.class);
        hold(deterministic
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "java.time..", "java.nio.file..", "java.nio.channels..", "java.net..", "org.slf4j.."));
        holdDeterministic(deterministic);
    }

    /** Another version may word these differently, or have other defaults, and must still compute the same state. */
    @Test
    void when_commands_are_applied_then_without_sentences_and_default_settings() throws IOException {
        hold(in(ROOT + "fsm")
                .should()
                .accessTargetWhere(JavaAccess.Predicates.target(
                        nameMatching("text|message|explanation|cooldownAfterAbortMillis|DEFAULT"))));
        Pattern twoWords = Pattern.compile("^[^\"*/]*\"[^\"]*[a-z] [a-z]");
        try (Stream<Path> files = Files.walk(Path.of("../..", "raft-fsm", "src", "main", "java"))) {
            assertThat(files)
                    .filteredOn(
                            file -> file.getFileName()
                                    .toString()
                                    .matches(
                                            "(\\w+Commands|Publisher|Results|(Role|Server|Master)State|Reparent|Rebuild)\\.java"))
                    .hasSizeGreaterThan(10)
                    .allSatisfy(file -> assertThat(Files.readString(file)
                                    .replaceAll("(?s)throw new .*?\\);", "")
                                    .lines())
                            .noneMatch(twoWords.asPredicate()));
        }
    }

    @Test
    void when_the_controller_steps_then_without_clock_randomness_threads_and_files() {
        GivenClassesConjunction core = inController(CORE);
        holdDeterministic(core);
        hold(core.should()
                .dependOnClassesThat(resideInAnyPackage(
                                "java.util.concurrent..", "java.nio..", "java.net..", "io.netty..", "org.slf4j")
                        .or(assignableTo(InstantSource.class))));
        hold(core.should().callMethodWhere(target(name("now")).and(target(owner(resideInAPackage("java.time"))))));
        hold(core.should().callMethodWhere(target(nameMatching("wait|parallel|parallelStream"))));
    }

    /** Limits what {@link #DEPENDENCIES} may list. */
    @Test
    void when_a_layer_of_the_controller_uses_another_then_only_a_lower_one() {
        List<String> layers = Stream.concat(
                        Stream.of(ROOT + "core.condition", FAILOVER + ".db"),
                        CORE.stream().map(name -> FAILOVER + "." + name + ".."))
                .toList();
        for (int i = 0; i < layers.size(); i++) {
            hold(in(layers.get(i))
                    .should()
                    .dependOnClassesThat(resideInAnyPackage(
                                    DAEMON + "..", FAILOVER + "..", ROOT + "core..", ROOT + "raft..")
                            .and(not(resideInAnyPackage(layers.subList(0, i + 1).toArray(String[]::new))))));
        }
        hold(in(FAILOVER + ".db..")
                .should()
                .dependOnClassesThat(resideInAnyPackage(FAILOVER + "..", ROOT + "fsm..", ROOT + "raft..")
                        .and(not(resideInAPackage(FAILOVER + ".db..")))));
    }

    @Test
    void when_a_step_of_the_controller_uses_another_then_only_an_earlier_one() {
        List<String> steps = Stream.of("step", "probe", "diagnose", "decide", "execute")
                .map(name -> FAILOVER + ".control." + name)
                .toList();
        for (int i = 0; i < steps.size(); i++) {
            hold(in(steps.get(i))
                    .should()
                    .dependOnClassesThat(resideInAPackage(FAILOVER + ".control..")
                            .and(not(resideInAnyPackage(steps.subList(0, i + 1).toArray(String[]::new))))));
        }
    }

    @Test
    void when_a_rule_asks_who_may_be_promoted_then_it_asks_candidates() {
        hold(inController(CORE.subList(CORE.indexOf("topology"), CORE.size()))
                .and()
                .haveNameNotMatching(".*\\.Candidates(\\$.*)?")
                .should()
                .callMethodWhere(target(
                        nameMatching("isPromotable|promotionBlockers|preventsPromotion|noPromote|isSameDcOnly"))));
    }

    @Test
    void when_mariadb_and_mysql_differ_then_only_the_flavor_knows_the_product() throws IOException {
        hold(noClasses()
                .that()
                .haveNameNotMatching(".*\\.db\\.(MariaDb|MySql)?Flavor")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(".*\\.db\\.(MariaDb|MySql)Flavor"));
        hold(noClasses()
                .that()
                .haveNameNotMatching(".*\\.(db\\.Flavor|db\\.client\\.MySqlConnection|runtime\\.RebuildHooks)")
                .should()
                .callMethod(Flavor.class, "product"));
        Pattern productTest = Pattern.compile("\\b(is|of)MariaDb\\b|\"MariaDB\"");
        try (Stream<Path> files =
                Stream.concat(Files.walk(Path.of("../failover/src/main/java")), Files.walk(Path.of("src/main/java")))) {
            assertThat(files.filter(Files::isRegularFile))
                    .filteredOn(file ->
                            productTest.matcher(contentOf(file.toFile())).find())
                    .extracting(file -> file.getFileName().toString())
                    .containsExactlyInAnyOrder("Flavor.java", "MariaDbFlavor.java", "GtidSet.java");
        }
    }

    @Test
    void when_the_controller_offers_a_command_then_only_its_explain_package_spells_it() throws IOException {
        Pattern commandLine = Pattern.compile("\"[^\"]*\\b(heliograph [a-z]|mysql -|psql -)");
        for (Path file :
                sourcesOf(CORE.stream().filter(name -> !name.equals("explain")).toList())) {
            assertThat(Files.readAllLines(file)).as("%s", file).noneMatch(commandLine.asPredicate());
        }
    }

    @Test
    void when_a_rule_explains_its_decision_then_only_the_explain_package_has_the_sentence() throws IOException {
        Pattern twoWords = Pattern.compile("^[^\"*/]*(\"[^\"]*\"[^\"]*)*\"[^\"]*[a-z] [a-z][^\"]*\"");
        for (Path file : sourcesOf(RULES)) {
            assertThat(Files.readAllLines(file)).as("%s", file).noneMatch(twoWords.asPredicate());
        }
    }

    /**
     * Decisions travel as types. A message may be empty, or equal to the last one, but nothing depends on what it says.
     */
    @Test
    void when_the_controller_decides_then_it_searches_no_text() {
        GivenClassesConjunction deciding = inController(CORE)
                .and()
                .haveNameNotMatching(".*\\.step\\.Context"); // looks for this project in a stack trace
        hold(deciding.should()
                .callMethodWhere(target(owner(equivalentTo(String.class)))
                        .and(target(nameMatching(
                                "contains|startsWith|endsWith|matches|indexOf|lastIndexOf|regionMatches|split")))));
        hold(deciding.should()
                .callMethodWhere(
                        target(owner(equivalentTo(Pattern.class))).and(target(nameMatching("compile|matches")))));
    }

    private static void holdDeterministic(GivenClassesConjunction deterministic) {
        hold(deterministic
                .should()
                .dependOnClassesThat(equivalentTo(Random.class)
                        .or(equivalentTo(SplittableRandom.class))
                        .or(equivalentTo(ThreadLocalRandom.class))
                        .or(equivalentTo(RandomGenerator.class))
                        .or(equivalentTo(java.util.UUID.class))
                        .or(equivalentTo(java.util.Date.class))
                        .or(equivalentTo(Thread.class))
                        .or(equivalentTo(java.io.File.class))));
        hold(deterministic.should().callMethod(System.class, "currentTimeMillis"));
        hold(deterministic.should().callMethod(System.class, "nanoTime"));
        hold(deterministic.should().callMethod(System.class, "getenv", String.class));
        hold(deterministic.should().callMethod(System.class, "getProperty", String.class));
        hold(deterministic.should().callMethod(System.class, "identityHashCode", Object.class));
        hold(deterministic.should().callMethod(Math.class, "random"));
    }

    @Test
    void when_the_command_line_talks_to_a_server_then_without_jetty() {
        hold(in(DAEMON + ".cli..").should().dependOnClassesThat().resideInAPackage("org.eclipse.jetty.."));
    }

    @Test
    void when_a_handler_reads_or_writes_json_then_through_records() {
        GivenClassesConjunction handlers =
                in(DAEMON + ".http.v1", DAEMON + ".http.write", DAEMON + ".admin", DAEMON + ".health");
        hold(handlers.should().dependOnClassesThat().resideInAnyPackage("com.fasterxml.jackson.databind.."));
        hold(handlers.should()
                .callMethodWhere(
                        target(owner(equivalentTo(Json.class))).and(target(nameMatching("object|array|list|tree")))));
    }

    @Test
    void when_the_delivery_package_is_checked_then_it_uses_no_http_and_no_json() {
        hold(in(ROOT + "core.delivery..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.eclipse.jetty..", "com.fasterxml.."));
    }

    @Test
    void when_text_is_printed_then_by_the_command_line_or_by_a_node_that_stops_itself() {
        hold(noClasses()
                .that(not(resideInAPackage(DAEMON + ".cli..")))
                .and(not(equivalentTo(ProcessFailStop.class)))
                .should()
                .accessField(System.class, "out")
                .orShould()
                .accessField(System.class, "err"));
    }

    /** The formatter leaves Javadoc alone. */
    @Test
    void when_a_comment_is_long_then_it_wraps_at_the_width_of_the_formatter() throws IOException {
        Pattern longComment = Pattern.compile("^(?=.{121})\\s*(/?\\*|//)");
        for (String module : List.of(
                "daemon/core",
                "daemon",
                "daemon/failover",
                "daemon/app",
                "raft-fsm",
                "kv-adapters",
                "integration-tests")) {
            try (Stream<Path> files = Files.walk(Path.of("../..", module, "src"))) {
                for (Path file :
                        files.filter(each -> each.toString().endsWith(".java")).toList()) {
                    assertThat(Files.readAllLines(file)).as("%s", file).noneMatch(longComment.asPredicate());
                }
            }
        }
    }

    /** The page shows text from database servers and stores. */
    @Test
    void when_the_page_shows_text_then_no_script_parses_it_as_html() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src", "main", "resources"))) {
            assertThat(files.filter(file -> file.toString().endsWith(".js")))
                    .isNotEmpty()
                    .allSatisfy(
                            file -> assertThat(contentOf(file.toFile()))
                                    .doesNotContainPattern(
                                            "(inner|outer|Adjacent|set)HTML|document\\.write|DOMParser|ContextualFragment|srcdoc"));
        }
    }
}

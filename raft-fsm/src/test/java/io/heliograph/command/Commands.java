package io.heliograph.command;

import io.heliograph.command.Command.AbortReparent;
import io.heliograph.command.Command.Acknowledge;
import io.heliograph.command.Command.AddCluster;
import io.heliograph.command.Command.AdvanceReparent;
import io.heliograph.command.Command.AliasedMaster;
import io.heliograph.command.Command.Attributed;
import io.heliograph.command.Command.Barrier;
import io.heliograph.command.Command.BeginGroup;
import io.heliograph.command.Command.BeginReparent;
import io.heliograph.command.Command.ConfigureCluster;
import io.heliograph.command.Command.CreateToken;
import io.heliograph.command.Command.DeleteCluster;
import io.heliograph.command.Command.DeleteEntry;
import io.heliograph.command.Command.KeepMaster;
import io.heliograph.command.Command.Pause;
import io.heliograph.command.Command.PromoteMaster;
import io.heliograph.command.Command.PutEntry;
import io.heliograph.command.Command.RaiseEpoch;
import io.heliograph.command.Command.RaiseLevel;
import io.heliograph.command.Command.RecordNotified;
import io.heliograph.command.Command.RemoveCluster;
import io.heliograph.command.Command.RevokeToken;
import io.heliograph.command.Command.SetAlias;
import io.heliograph.command.Command.SetDetectedMaster;
import io.heliograph.command.Command.SetKnown;
import io.heliograph.command.Command.SetMaster;
import io.heliograph.command.Command.SetRoleState;
import io.heliograph.command.Command.SubmitMasters;
import io.heliograph.command.Command.WithdrawMaster;
import io.heliograph.command.failover.AcksFrom;
import io.heliograph.command.failover.ClusterSettings;
import io.heliograph.command.failover.FailoverLimit;
import io.heliograph.command.failover.FailoverPolicy;
import io.heliograph.command.failover.KnownServer;
import io.heliograph.command.failover.LossFinding;
import io.heliograph.command.failover.MasterState;
import io.heliograph.command.failover.MeasuredLoss;
import io.heliograph.command.failover.MissingSchemas;
import io.heliograph.command.failover.Monitoring;
import io.heliograph.command.failover.Placement;
import io.heliograph.command.failover.Rebuild;
import io.heliograph.command.failover.RelayLog;
import io.heliograph.command.failover.Reparent;
import io.heliograph.command.failover.RoleState;
import io.heliograph.command.failover.SemiSync;
import io.heliograph.command.failover.ServerState;
import io.heliograph.command.failover.ServerState.Completeness;
import io.heliograph.command.failover.ServerState.NoLossProof;
import io.heliograph.command.failover.ServerState.Replacement;
import io.heliograph.command.failover.ServerState.SemiSyncRole;
import io.heliograph.command.failover.Step;
import io.heliograph.command.failover.Verdict;
import io.heliograph.command.remedy.Remedy;
import io.heliograph.kv.Entry;
import io.heliograph.kv.Revision;
import io.heliograph.net.HostPort;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/** Commands for codec tests: examples of each type, and generators. */
final class Commands {

    static final Master IPV4 = new Master(new HostPort("db1", 3306), "10.0.1.7", "");
    static final Master IPV6 = new Master(new HostPort("2001:db8::2", 65535), "", "2001:db8:0:0:0:0:0:2");

    private static final AccessToken TOKEN = new AccessToken(
            "hook-orders",
            "write",
            List.of("orders", "orders-eu-*"),
            "sha256$c2FsdA$aGFzaA",
            "alice, token",
            1_700_000_000_000L,
            1_800_000_000_000L);

    private static final Reparent REPARENT = new Reparent(
            7,
            Reparent.Kind.AUTOMATIC_FAILOVER,
            IPV4.address(),
            IPV6.address(),
            Reparent.Phase.DEMOTING,
            List.of(IPV6.address()),
            new Reparent.Baseline(
                    new SemiSync(List.of(IPV4.address(), IPV6.address()), 1, 86_400_000),
                    true,
                    List.of(IPV6.address()),
                    List.of(IPV4.address()),
                    List.of(IPV4.address(), IPV6.address()),
                    "0-1:1-9"),
            new Reparent.Progress(
                    Set.of(Reparent.Fact.values()),
                    "failed",
                    new Reparent.Wait("hook-veto", IPV4.address(), "why", Remedy.ofLastResort("do", "run", "cost"))),
            "db1 is off",
            "alice",
            List.of(new Step(1_700_000_000_000L, Step.Type.FENCED, "db1")));

    private static final Rebuild.Plan PLAN =
            new Rebuild.Plan(IPV6.address(), Rebuild.Method.HOOK, true, List.of("reports"), 2);

    private static final RoleState ROLES = new RoleState(
            9,
            RoleState.Protection.COMMITTING_ALONE,
            new MasterState(true, false, true, false, new MasterState.LostCommits("0-3:2-4", List.of(IPV6.address()))),
            Map.of(
                    IPV4.address(),
                    new ServerState(
                            new ServerState.Identity("1", "0-1:1-4", "1700000000"),
                            new Verdict.Diverged(Verdict.Cause.RESTORED_GROUP, "0-2:5-7"),
                            new SemiSyncRole.Inside(false, new RelayLog(2, -293, 1)),
                            new ServerState.UnseenAcks(
                                    List.of(IPV6.address()), true, ServerState.Absence.VANISHED, true),
                            Replacement.FENCED,
                            new ServerState.PendingWork(ServerState.Rejoin.NEEDS_PURGED, true, false, true),
                            new ServerState.Data(
                                    Completeness.ABANDONED_CLONE,
                                    new NoLossProof.Fenced("0-1:1-9", true),
                                    new MissingSchemas("1700000002", List.of("shop"), 3, true),
                                    new Rebuild(
                                            8,
                                            PLAN,
                                            Rebuild.Phase.COPYING,
                                            new Rebuild.Erasure(
                                                    3, IPV6.address(), "1700000001", "0-1:1-8", "earlier", true),
                                            new Rebuild.Progress(5, 6),
                                            new Reparent.Wait("no-donor", null, "why", Remedy.of("do", "run")),
                                            List.of(new Step(1_700_000_000_000L, Step.Type.SAVED, "file")),
                                            false)),
                            null),
                    IPV6.address(),
                    ServerState.INITIAL
                            .with(new Verdict.Unchecked("0-2:5-7"))
                            .with(Replacement.UNFENCED)
                            .with(new NoLossProof.UntilFenced(true, 7L, true))
                            .withIncomplete(true)
                            .rejoining()));

    private Commands() {}

    /** At least one example of each type. */
    static List<Command> examples() {
        List<Command> examples = new ArrayList<>();
        examples.add(new Barrier());
        examples.add(new SetMaster("orders", "mysql/master", IPV4, null, true, "", 1_700_000_000_000L, 0));
        examples.add(new SetMaster("größe", "mysql/master", IPV6, IPV4.address(), false, "db1 is dead: ☠", -1, 7));
        examples.add(new RaiseLevel(2));
        examples.add(new Command.FinishMigration());
        List<HostPort> servers = List.of(IPV4.address(), IPV6.address());
        examples.add(new AddCluster(
                new SetMaster("orders", "mysql/master", IPV4, null, true, "", 1_700_000_000_000L, 0), null));
        examples.add(new ConfigureCluster(
                "orders",
                IPV4.address(),
                new ClusterSettings(Monitoring.Kind.POSTGRESQL, servers),
                settings(servers, 5_000)));
        examples.add(new Acknowledge("orders", IPV6.address()));
        examples.add(new Command.DeclareCluster("orders"));
        examples.add(new Command.BeginRebuild("orders", IPV4.address(), IPV6.address(), PLAN, 1_700_000_000_000L));
        examples.add(new Command.AbortRebuild("orders", IPV4.address(), 1_700_000_000_000L));
        examples.add(new Command.Rejoin("orders", IPV6.address(), IPV4.address()));
        examples.add(new Command.DeclareStopped("orders", IPV6.address()));
        examples.add(new SetKnown(
                "orders",
                1_099_511_627_778L,
                List.of(new KnownServer(IPV4.address(), "1700000000", 12, 3, "7:1-9", "6:1-4"))));
        examples.add(new SetDetectedMaster(
                new SetMaster("orders", "mysql/master", IPV4, null, false, "seen", 1_700_000_000_000L, 0),
                1_099_511_627_778L));
        examples.add(new KeepMaster(
                new SetMaster("orders", "mysql/master", IPV4, null, true, "newer", 1_700_000_000_000L, 0),
                Revision.of(1, 2)));
        examples.add(new WithdrawMaster("orders", 1_099_511_627_778L, 1_700_000_000_000L, true));
        examples.add(new SubmitMasters(
                "p", List.of(new AliasedMaster("a", IPV4), new AliasedMaster("b", IPV6)), Long.MAX_VALUE));
        examples.add(new RemoveCluster("orders"));
        examples.add(new PutEntry(new Entry("feature/x", "on\n")));
        examples.add(new DeleteEntry("feature/x"));
        examples.add(new DeleteCluster("größe"));
        examples.add(new RaiseEpoch(258));
        examples.add(new BeginGroup(260, 0x0123456789abcdefL));
        examples.add(new SetAlias("orders", "größe", "mysql/master", 1_700_000_000_000L));
        examples.add(new CreateToken(TOKEN));
        examples.add(new RevokeToken("alice", List.of("sha256$c2FsdA$aGFzaA"), List.of("sha256$c2FsdA$b3RoZXI")));
        examples.add(new RecordNotified(1_099_511_627_778L));
        examples.add(recordStores("dc1"));
        examples.add(new Command.ForgetStores("dc1", "consul"));
        examples.add(new BeginReparent(
                "orders", 1_099_511_627_778L, REPARENT, 1_700_000_000_000L, FailoverLimit.DEFAULT, true));
        examples.add(new Command.ReleaseFailovers(List.of("orders", "users"), 1_700_000_000_000L));
        examples.add(new Command.RecordLoss(
                "orders", 1_099_511_627_778L, new MeasuredLoss("0-1:8-9", 2, true, LossFinding.UNKNOWN, "", 0, 0)));
        examples.add(new PromoteMaster(
                7,
                new SetMaster("orders", "mysql/master", IPV4, null, false, "", 1_700_000_000_000L, 0),
                ROLES,
                true,
                REPARENT.timeline(),
                3_600_000,
                new KnownServer(IPV4.address(), "1700000000", 12, 0, "7:1-9", "6:1-4"),
                null));
        examples.add(new AdvanceReparent(
                "orders", 7, Reparent.Phase.DONE, REPARENT.progress(), REPARENT.timeline(), List.of(IPV4.address())));
        examples.add(new AbortReparent(
                "orders", new AbortReparent.Expected(7, Reparent.Phase.PROMOTING), 1_700_000_000_000L, 3_600_000));
        examples.add(new SetRoleState("orders", 7, ROLES));

        examples.add(new Pause("orders", IPV6.address(), 1_800_000_000_000L, 1_700_000_000_000L, "upgrade"));
        examples.add(new Command.Batch(
                List.of(new Command.DeclareCluster("users"), new WithdrawMaster("orders", 7, 9, true))));
        examples.add(new Attributed("alice, token", new RemoveCluster("orders")));
        examples.add(new Command.Stamped(
                1_700_000_000_000_000L, List.of("cluster\norders\n"), -7, new RemoveCluster("orders")));
        examples.add(new Command.SetReplicas(
                "orders", 1_099_511_627_778L, "mysql/replicas", List.of(IPV4.address(), IPV6.address())));
        examples.add(new Command.ConfirmToken("alice", List.of("sha256$c2FsdA$aGFzaA")));
        examples.add(new Command.VerifyMaster("orders", 1_099_511_627_778L));
        examples.add(new Command.BeginMaintenance(
                new Pause("orders", IPV4.address(), 2, 1, "patch"), List.of(IPV6.address()), 1));
        examples.add(new Command.MaintainDataCentre("dc1", 2, 1, "power"));
        return examples;
    }

    /** Settings with every field in use. */
    private static ClusterSettings settings(List<HostPort> servers, long number) {
        Map<HostPort, String> dataCentres = new HashMap<>();
        servers.forEach(server -> dataCentres.put(server, "dc" + dataCentres.size()));
        return new ClusterSettings(
                Monitoring.Kind.MYSQL,
                servers,
                new FailoverPolicy(
                        FailoverPolicy.Mode.values()[Math.floorMod(number + 1, 2)],
                        new FailoverPolicy.AckWait(servers.size(), number),
                        servers.size() % 3 == 2 ? null : AcksFrom.values()[servers.size() % 3],
                        number % 2 == 0,
                        number,
                        servers,
                        new FailoverPolicy.Timing(number + 1, number + 3, number + 2),
                        true),
                new Placement(dataCentres, servers, true));
    }

    /** Generators by type. A test fails if one is missing. */
    static Map<Class<? extends Command>, Arbitrary<? extends Command>> byType() {
        Map<Class<? extends Command>, Arbitrary<? extends Command>> types = new HashMap<>(plain());
        types.put(
                Attributed.class,
                Combinators.combine(
                                names(),
                                Arbitraries.of(List.copyOf(plain().values()))
                                        .flatMap(type -> type.map(command -> (Command) command)))
                        .as(Attributed::new));
        types.put(
                Command.Stamped.class,
                Combinators.combine(
                                Arbitraries.longs(),
                                names().list().ofMaxSize(3),
                                Arbitraries.longs(),
                                Arbitraries.of(List.copyOf(types.values()))
                                        .flatMap(type -> type.map(command -> (Command) command)))
                        .as(Command.Stamped::new));
        types.put(
                Command.Batch.class,
                Arbitraries.of(List.copyOf(plain().values()))
                        .flatMap(type -> type.map(command -> (Command) command))
                        .filter(command -> Command.Batch.aliasOf(command).isPresent())
                        .list()
                        .uniqueElements(Command.Batch::aliasOf)
                        .ofMinSize(1)
                        .ofMaxSize(3)
                        .map(Command.Batch::new));
        return types;
    }

    private static Map<Class<? extends Command>, Arbitrary<? extends Command>> plain() {
        Map<Class<? extends Command>, Arbitrary<? extends Command>> types = new HashMap<>(ofEpochs());
        types.putAll(ofKeys());
        types.putAll(ofMonitoring());
        types.putAll(ofTokens());
        types.putAll(ofReparents());
        return types;
    }

    private static Map<Class<? extends Command>, Arbitrary<? extends Command>> ofReparents() {
        Arbitrary<Reparent> reparents = Combinators.combine(
                        Arbitraries.longs(),
                        Arbitraries.of(Reparent.Kind.values()),
                        addresses(),
                        addresses(),
                        Arbitraries.of(Reparent.Phase.values()),
                        addresses().list().uniqueElements().ofMaxSize(4),
                        text().ofMaxLength(60))
                .as((number, kind, from, to, phase, servers, text) -> new Reparent(
                        number,
                        kind,
                        from,
                        to,
                        phase,
                        servers,
                        new Reparent.Baseline(
                                new SemiSync(servers, servers.size(), number),
                                number % 2 == 0,
                                servers,
                                servers,
                                servers,
                                text),
                        number % 2 == 0
                                ? Reparent.Progress.NONE
                                : new Reparent.Progress(
                                        Set.of(Reparent.Fact.FENCE_SUCCEEDED),
                                        text,
                                        new Reparent.Wait(text, null, text, Remedy.of(text, text))),
                        text,
                        text,
                        List.of(new Step(number, Step.Type.STARTED, text))));
        Arbitrary<Rebuild.Plan> plans = Combinators.combine(
                        addresses(),
                        Arbitraries.of(Rebuild.Method.values()),
                        Arbitraries.of(true, false),
                        Arbitraries.integers())
                .as((donor, method, discards, attempt) ->
                        new Rebuild.Plan(donor, method, discards, discards ? List.of("reports") : List.of(), attempt));
        Arbitrary<RoleState> roles = Combinators.combine(
                        reparents, Arbitraries.of(RoleState.Protection.values()), serverStates())
                .as((each, protection, server) -> new RoleState(
                        each.id(),
                        protection,
                        MasterState.INITIAL
                                .withEventsToEnable(server.mustRejoin())
                                .withDurable(server.isReplaced()),
                        Map.of(each.from(), server.withRunId(each.reason()).withFormerSources(each.earlierMasters()))));
        return Map.ofEntries(
                Map.entry(
                        Pause.class,
                        Combinators.combine(
                                        names(),
                                        addresses().injectNull(0.5),
                                        Arbitraries.longs(),
                                        Arbitraries.longs(),
                                        text().ofMaxLength(60))
                                .as(Pause::new)),
                Map.entry(
                        Acknowledge.class,
                        Combinators.combine(names(), addresses().injectNull(0.5))
                                .as(Acknowledge::new)),
                Map.entry(
                        BeginReparent.class,
                        Combinators.combine(names(), Arbitraries.longs(), reparents, Arbitraries.longs())
                                .as(BeginReparent::new)),
                Map.entry(
                        PromoteMaster.class,
                        Combinators.combine(
                                        Arbitraries.longs(),
                                        setMasters(),
                                        roles,
                                        Arbitraries.of(true, false),
                                        reparents.map(Reparent::timeline),
                                        Arbitraries.longs())
                                .as((reparentId, set, state, hasReturned, timeline, cooldown) -> new PromoteMaster(
                                        reparentId, set, state, hasReturned, timeline, cooldown, null, null))),
                Map.entry(
                        Command.ReleaseFailovers.class,
                        Combinators.combine(names().list().ofMaxSize(3), Arbitraries.longs())
                                .as(Command.ReleaseFailovers::new)),
                Map.entry(
                        Command.RecordLoss.class,
                        Combinators.combine(Arbitraries.longs(), names())
                                .as((number, gtids) -> new Command.RecordLoss(
                                        gtids,
                                        number,
                                        new MeasuredLoss(
                                                gtids, number, number % 2 == 0, LossFinding.UNKNOWN, "", 0, 0)))),
                Map.entry(Command.DeclareCluster.class, names().map(Command.DeclareCluster::new)),
                Map.entry(
                        Command.BeginRebuild.class,
                        Combinators.combine(names(), addresses(), addresses(), plans, Arbitraries.longs())
                                .as(Command.BeginRebuild::new)),
                Map.entry(
                        Command.AbortRebuild.class,
                        Combinators.combine(names(), addresses(), Arbitraries.longs())
                                .as(Command.AbortRebuild::new)),
                Map.entry(
                        Command.Rejoin.class,
                        Combinators.combine(names(), addresses(), addresses()).as(Command.Rejoin::new)),
                Map.entry(
                        Command.DeclareStopped.class,
                        Combinators.combine(names(), addresses()).as(Command.DeclareStopped::new)),
                Map.entry(
                        AdvanceReparent.class,
                        Combinators.combine(names(), reparents)
                                .as((alias, each) -> new AdvanceReparent(
                                        alias,
                                        each.id(),
                                        each.phase(),
                                        each.progress(),
                                        each.timeline(),
                                        each.earlierMasters()))),
                Map.entry(
                        AbortReparent.class,
                        Combinators.combine(
                                        names(),
                                        reparents
                                                .map(each -> new AbortReparent.Expected(each.id(), each.phase()))
                                                .injectNull(0.5),
                                        Arbitraries.longs(),
                                        Arbitraries.longs())
                                .as(AbortReparent::new)),
                Map.entry(
                        SetRoleState.class,
                        Combinators.combine(names(), Arbitraries.longs(), roles).as(SetRoleState::new)));
    }

    private static Map<Class<? extends Command>, Arbitrary<? extends Command>> ofMonitoring() {
        Arbitrary<List<HostPort>> servers =
                addresses().list().uniqueElements().ofMinSize(2).ofMaxSize(6);
        Arbitrary<ClusterSettings> settings = Combinators.combine(servers, Arbitraries.longs())
                .as(Commands::settings)
                .injectNull(0.2);
        return Map.of(
                AddCluster.class,
                Combinators.combine(setMasters(), settings).as(AddCluster::new),
                ConfigureCluster.class,
                Combinators.combine(names(), addresses(), settings, settings).as(ConfigureCluster::new),
                Command.SetReplicas.class,
                Combinators.combine(names(), Arbitraries.longs(), Arbitraries.just("mysql/replicas"), servers)
                        .as(Command.SetReplicas::new),
                SetKnown.class,
                Combinators.combine(names(), Arbitraries.longs(), addresses(), Arbitraries.integers())
                        .as((alias, revision, server, timeline) -> new SetKnown(
                                alias,
                                revision,
                                List.of(new KnownServer(server, alias, timeline, timeline, alias, alias)))),
                WithdrawMaster.class,
                Combinators.combine(names(), Arbitraries.longs(), Arbitraries.longs(), Arbitraries.of(true, false))
                        .as(WithdrawMaster::new),
                SetDetectedMaster.class,
                Combinators.combine(setMasters(), Arbitraries.longs()).as(SetDetectedMaster::new),
                KeepMaster.class,
                Combinators.combine(
                                setMasters(),
                                Arbitraries.longs()
                                        .between(0, Revision.MAX_VALUE)
                                        .map(Revision::new))
                        .as(KeepMaster::new));
    }

    private static Map<Class<? extends Command>, Arbitrary<? extends Command>> ofTokens() {
        Arbitrary<List<String>> texts = text().ofMaxLength(20).list().ofMaxSize(4);
        return Map.of(
                Command.BeginMaintenance.class,
                Combinators.combine(names(), Arbitraries.longs(), Arbitraries.integers())
                        .as((alias, time, acks) -> new Command.BeginMaintenance(
                                new Pause(alias, IPV4.address(), time, time, ""), List.of(IPV6.address()), acks)),
                Command.MaintainDataCentre.class,
                Combinators.combine(names(), Arbitraries.longs(), Arbitraries.longs(), text().ofMaxLength(20))
                        .as(Command.MaintainDataCentre::new),
                CreateToken.class,
                Combinators.combine(text().ofMaxLength(20), texts, Arbitraries.longs())
                        .as((text, clusters, time) ->
                                new CreateToken(new AccessToken(text, text, clusters, text, text, time, time))),
                RevokeToken.class,
                Combinators.combine(text().ofMaxLength(20), texts, texts).as(RevokeToken::new),
                Command.ConfirmToken.class,
                Combinators.combine(text().ofMaxLength(20), texts).as(Command.ConfirmToken::new),
                Command.VerifyMaster.class,
                Combinators.combine(names(), Arbitraries.longs()).as(Command.VerifyMaster::new),
                RecordNotified.class,
                Arbitraries.longs().map(RecordNotified::new),
                Command.RecordStores.class,
                text().ofMaxLength(3).map(Commands::recordStores),
                Command.ForgetStores.class,
                Combinators.combine(
                                text().ofMaxLength(3),
                                Arbitraries.of("consul", "etcd").injectNull(0.5))
                        .as(Command.ForgetStores::new));
    }

    private static Command.RecordStores recordStores(String node) {
        return new Command.RecordStores(
                node,
                List.of(new KnownStore(
                        node,
                        "east",
                        "consul",
                        "consul",
                        "dc2/consul",
                        new Revision(7),
                        Map.of("orders", new KnownStore.Lapse(new Revision(5), HostPort.parse("db1:3306"))),
                        true)));
    }

    private static Map<Class<? extends Command>, Arbitrary<? extends Command>> ofEpochs() {
        Arbitrary<Long> epochs = Arbitraries.longs().between(1, Revision.MAX_EPOCH);
        return Map.of(
                Command.FinishMigration.class,
                Arbitraries.create(Command.FinishMigration::new),
                RaiseEpoch.class,
                epochs.map(RaiseEpoch::new),
                RaiseLevel.class,
                Arbitraries.integers().map(RaiseLevel::new),
                BeginGroup.class,
                Combinators.combine(epochs, Arbitraries.longs().filter(group -> group != 0))
                        .as(BeginGroup::new));
    }

    private static Map<Class<? extends Command>, Arbitrary<? extends Command>> ofKeys() {
        return Map.of(
                Barrier.class,
                Arbitraries.create(Barrier::new),
                SetAlias.class,
                Combinators.combine(names(), names(), prefixes(), Arbitraries.longs())
                        .as(SetAlias::new),
                SetMaster.class,
                setMasters(),
                SubmitMasters.class,
                Combinators.combine(
                                prefixes(),
                                Combinators.combine(names(), masters())
                                        .as(AliasedMaster::new)
                                        .list()
                                        .ofMaxSize(6),
                                Arbitraries.longs())
                        .as(SubmitMasters::new),
                DeleteEntry.class,
                keys().map(DeleteEntry::new),
                DeleteCluster.class,
                names().map(DeleteCluster::new),
                RemoveCluster.class,
                names().map(RemoveCluster::new),
                PutEntry.class,
                Combinators.combine(keys(), text().ofMaxLength(200))
                        .as((key, value) -> new PutEntry(new Entry(key, value))));
    }

    private static Arbitrary<SetMaster> setMasters() {
        return Combinators.combine(
                        names(),
                        prefixes(),
                        masters(),
                        addresses().injectNull(0.5),
                        Arbitraries.of(true, false),
                        text().ofMaxLength(60),
                        Arbitraries.longs(),
                        Arbitraries.longs().greaterOrEqual(0))
                .as(SetMaster::new);
    }

    static Arbitrary<Command> any() {
        return Arbitraries.of(List.copyOf(byType().values())).flatMap(type -> type.map(command -> (Command) command));
    }

    private static Arbitrary<String> names() {
        return Arbitraries.strings()
                .withChars("abzAZ09._-:@+=~,ß漢")
                .ofMinLength(1)
                .ofMaxLength(20)
                .filter(name -> !name.equals(".") && !name.equals("..") && !name.equals("zookeeper"));
    }

    private static Arbitrary<String> prefixes() {
        return keys().filter(key -> key.getBytes(StandardCharsets.UTF_8).length <= Command.MAX_PREFIX_BYTES);
    }

    private static Arbitrary<String> keys() {
        return names().list().ofMinSize(1).ofMaxSize(4).map(segments -> String.join("/", segments));
    }

    private static Arbitrary<HostPort> addresses() {
        return Combinators.combine(
                        Arbitraries.of("db1", "a.b.example", "10.0.0.1", "::1", "2001:db8::2", "x_y"),
                        Arbitraries.integers().between(1, 65535))
                .as(HostPort::new);
    }

    private static Arbitrary<Master> masters() {
        return Combinators.combine(addresses(), text().ofMaxLength(15), text().ofMaxLength(39))
                .as(Master::new);
    }

    /** Any text that UTF-8 can encode, so without unpaired surrogates. */
    private static TextArbitrary text() {
        return max -> Arbitraries.strings()
                .all()
                .excludeChars('\0')
                .ofMaxLength(max)
                .filter(text -> new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8).equals(text));
    }

    private interface TextArbitrary {
        Arbitrary<String> ofMaxLength(int max);
    }

    private static Arbitrary<ServerState> serverStates() {
        Arbitrary<Verdict> verdicts = Arbitraries.oneOf(
                Arbitraries.of(Verdict.CONSISTENT, new Verdict.Unchecked("a:1-2")),
                Arbitraries.of(Verdict.Cause.values()).map(cause -> new Verdict.Diverged(cause, "a:3-4")));
        Arbitrary<NoLossProof> proofs = Arbitraries.of(
                NoLossProof.UNPROVEN,
                new NoLossProof.UntilFenced(false, null, false),
                new NoLossProof.Shared(IPV4.address(), "0-1:1-7"),
                new NoLossProof.UntilFenced(true, 7L, true),
                new NoLossProof.Fenced("a:1-9", false),
                new NoLossProof.Refuted(false),
                new NoLossProof.Refuted(true));
        return Combinators.combine(
                        verdicts,
                        proofs,
                        Arbitraries.of(Replacement.values()),
                        Arbitraries.of(Completeness.values()),
                        Arbitraries.of(true, false).list().ofSize(9))
                .as((verdict, proof, replacement, completeness, bits) -> ServerState.INITIAL
                        .with(verdict)
                        .with(proof)
                        .with(replacement)
                        .with(completeness)
                        .inSemiSyncSet(bits.get(0))
                        .withVerified(bits.get(1))
                        .withStartsWithAcks(bits.get(2))
                        .with(ServerState.Absence.values()[bits.get(3) ? (bits.get(0) ? 2 : 1) : 0])
                        .withIgnoredByFailover(bits.get(1))
                        .withRejoin(bits.get(4))
                        .withNeedsPurged(bits.get(5))
                        .withStartsReceiver(bits.get(6))
                        .withStartsApplier(bits.get(7))
                        .withBelowDonor(bits.get(8)));
    }
}

package io.heliograph.daemon.cli;

import java.util.Arrays;
import java.util.List;

/**
 * Creates commands by name. Analysing the options of all commands takes longer than most commands run, so only the
 * named ones are created.
 */
final class CommandRegistry {

    /** A section of {@code heliograph --help}. */
    record Task(String heading, List<String> commands) {}

    static final List<Task> TASKS = List.of(
            new Task("Publish masters", List.of("cluster", "apply", "publish", "submit", "history", "kv")),
            new Task(
                    "Switch over and fail over",
                    List.of(
                            "switchover",
                            "failover",
                            "abort",
                            "rejoin",
                            "rebuild",
                            "save-errant",
                            "acknowledge",
                            "pause",
                            "maintenance",
                            "resume",
                            "unsafe")),
            new Task(
                    "Operate the Raft group",
                    List.of("status", "leader", "member", "snapshot", "adopt", "token", "notify")),
            new Task(
                    "Set up",
                    List.of(
                            "init",
                            "bootstrap",
                            "server",
                            "doctor",
                            "generate",
                            "check-config",
                            "import-config",
                            "completion")),
            new Task("Get help", List.of("help", "debug")));

    /** All commands, in the order of the help text. */
    static final List<String> NAMES =
            TASKS.stream().flatMap(task -> task.commands().stream()).toList();

    private CommandRegistry() {}

    /** The commands that occur in these arguments; all commands when there are none, for help and error messages. */
    static List<String> among(String[] arguments) {
        List<String> words = Arrays.asList(arguments);
        List<String> named = NAMES.stream().filter(words::contains).toList();
        boolean isOrchestratorCommand =
                words.contains("-c") || words.contains("-command") || words.contains("--command");
        boolean isVersion = words.contains("--version") || words.contains("-V");
        return named.isEmpty() && !isOrchestratorCommand && !isVersion ? NAMES : named;
    }

    /** A new instance of the command, for picocli. */
    static Object create(String name) {
        return switch (name) {
            case "init" -> new InitCommand();
            case "bootstrap" -> new BootstrapCommand();
            case "server" -> new ServerCommand();
            case "status" -> new StatusCommand();
            case "leader" -> new LeaderCommand();
            case "member" -> new MemberCommand();
            case "adopt" -> new AdoptCommand();
            case "cluster" -> new ClusterCommand();
            case "apply" -> new ApplyCommand();
            case "publish" -> new PublishCommand();
            case "switchover" -> new ReparentCommand.Switchover();
            case "failover" -> new ReparentCommand.Failover();
            case "abort" -> new AbortCommand();
            case "rejoin" -> new RejoinCommand();
            case "rebuild" -> new RebuildCommand();
            case "save-errant" -> new SaveErrantCommand();
            case "acknowledge" -> new AcknowledgeCommand();
            case "unsafe" -> new UnsafeCommand();
            case "history" -> new HistoryCommand();
            case "pause" -> new PauseCommand.Pause();
            case "maintenance" -> new PauseCommand.Maintenance();
            case "resume" -> new PauseCommand.Resume();
            case "notify" -> new NotifyCommand();
            case "submit" -> new SubmitCommand();
            case "kv" -> new KvCommand();
            case "snapshot" -> new SnapshotCommand();
            case "token" -> new TokenCommand();
            case "doctor" -> new DoctorCommand();
            case "generate" -> new GenerateCommand();
            case "check-config" -> new CheckConfigCommand();
            case "import-config" -> new ImportConfigCommand();
            case "completion" -> new CompletionCommand();
            case "help" -> new HelpCommand();
            case "debug" -> new DebugCommand();
            default -> throw new IllegalArgumentException(name);
        };
    }
}

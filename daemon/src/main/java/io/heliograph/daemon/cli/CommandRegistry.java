package io.heliograph.daemon.cli;

import java.util.Arrays;
import java.util.List;

/**
 * Creates commands by name. Analysing the options of all commands takes longer than most commands run, so only the
 * named ones are created.
 */
final class CommandRegistry {

    /** All commands, in the order of the help text. */
    static final List<String> NAMES = List.of(
            "init",
            "bootstrap",
            "server",
            "status",
            "leader",
            "member",
            "adopt",
            "cluster",
            "failover",
            "failovers",
            "pause",
            "maintenance",
            "notify",
            "submit",
            "kv",
            "snapshot",
            "token",
            "check-config",
            "import-config",
            "completion");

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
            case "failover" -> new FailoverCommand();
            case "failovers" -> new FailoversCommand();
            case "pause" -> new PauseCommand();
            case "maintenance" -> new PauseCommand.Maintenance();
            case "notify" -> new NotifyCommand();
            case "submit" -> new SubmitCommand();
            case "kv" -> new KvCommand();
            case "snapshot" -> new SnapshotCommand();
            case "token" -> new TokenCommand();
            case "check-config" -> new CheckConfigCommand();
            case "import-config" -> new ImportConfigCommand();
            case "completion" -> new CompletionCommand();
            default -> throw new IllegalArgumentException(name);
        };
    }
}

package io.heliograph.it.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Programs that operators' scripts, alert rules and injected faults need. */
public final class ScriptTools {

    private ScriptTools() {}

    /**
     * Paths of curl and jq as environment variables CURL and JQ. Skips or fails the test if one is not installed.
     */
    public static Map<String, String> curlAndJq() {
        Path curl = ServerBinaries.curl().orElseThrow(() -> ServerBinaries.missing("curl"));
        Path jq = ServerBinaries.jq().orElseThrow(() -> ServerBinaries.missing("jq"));
        return Map.of("CURL", curl.toString(), "JQ", jq.toString());
    }

    /**
     * Compiles {@code faults.c} into a directory, and returns the library. Skips or fails the test if there is no C
     * compiler.
     */
    public static Path faultsLibrary(Path directory) {
        Path cc = ServerBinaries.cc().orElseThrow(() -> ServerBinaries.missing("cc"));
        Path source = Documentation.file("integration-tests/src/test/native/faults.c");
        Path library = directory.resolve("faults.so");
        Commands.run(List.of(cc.toString(), "-shared", "-fPIC", "-o", library.toString(), source.toString(), "-ldl"));
        return library;
    }

    /** Tests alert rules. Skips or fails the test if it is not installed. */
    public static Path promtool() {
        return ServerBinaries.promtool().orElseThrow(() -> ServerBinaries.missing("promtool"));
    }

    /** Compiles a shared library that creates a file when it is loaded, into the directory of that file. */
    public static Path libraryThatCreates(Path file) throws IOException {
        Path cc = ServerBinaries.cc().orElseThrow(() -> ServerBinaries.missing("cc"));
        Path library = file.resolveSibling("creates.so");
        Path source = Files.writeString(
                file.resolveSibling("creates.c"),
                "#include <fcntl.h>\n__attribute__((constructor)) void loaded(void) { creat(\"" + file
                        + "\", 0600); }\n");
        Commands.run(List.of(cc.toString(), "-shared", "-fPIC", "-o", library.toString(), source.toString()));
        return library;
    }
}

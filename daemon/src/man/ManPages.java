package io.heliograph.daemon.cli;

import io.heliograph.daemon.cli.terminal.CliEnvironment;
import io.heliograph.daemon.cli.terminal.Console;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.asciidoctor.Asciidoctor;
import org.asciidoctor.Options;
import org.asciidoctor.SafeMode;
import picocli.CommandLine;
import picocli.codegen.docgen.manpage.ManPageGenerator;

/** Builds a manual page for each command: picocli writes AsciiDoc, and Asciidoctor converts it. Not distributed. */
final class ManPages {

    private ManPages() {}

    /**
     * @param arguments file with further sections for heliograph(1), directory for AsciiDoc, directory for the pages
     */
    public static void main(String[] arguments) throws IOException {
        File sources = new File(arguments[1]);
        PrintWriter out = new PrintWriter(System.out);
        Console console = new Console(out, out, new CliEnvironment(Map.of(), false, false, false));
        CommandLine root = Main.commandLine(console, CommandRegistry.NAMES);
        if (ManPageGenerator.generateManPage(sources, null, new boolean[0], true, root.getCommandSpec()) != 0) {
            throw new IOException("cannot write AsciiDoc to " + sources);
        }
        Files.write(
                sources.toPath().resolve("heliograph.adoc"),
                Files.readAllBytes(Path.of(arguments[0])),
                StandardOpenOption.APPEND);
        try (Asciidoctor asciidoctor = Asciidoctor.Factory.create()) {
            for (File source : sources.listFiles()) {
                Options options = Options.builder()
                        .backend("manpage")
                        .safe(SafeMode.UNSAFE)
                        .toDir(new File(arguments[2]))
                        .mkDirs(true)
                        .build();
                asciidoctor.convertFile(source, options);
            }
        }
    }
}

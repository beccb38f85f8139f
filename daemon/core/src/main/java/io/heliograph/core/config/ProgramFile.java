package io.heliograph.core.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that the system can start a hook or notification program, without starting it. */
final class ProgramFile {

    /** Linux reads so much of a script's first line (execve(2), "Interpreter scripts"). */
    private static final int FIRST_LINE_BYTES = 256;

    private static final Pattern INTERPRETER = Pattern.compile("#![ \\t]*(/[\\p{Graph}]+)\\s");

    private ProgramFile() {}

    /** @throws IOException with one line that names the cause and the remedy */
    static void check(Path program) throws IOException {
        if (!Files.isRegularFile(program)) {
            throw cannotRun(program, "there is no such file; install it, or correct the path");
        } else if (!Files.isExecutable(program)) {
            throw cannotRun(program, "it is not executable for this user; run chmod +x on it");
        } else if (!Files.isReadable(program)) {
            return; // enough for a binary
        }
        String start;
        try (InputStream in = Files.newInputStream(program)) {
            start = new String(in.readNBytes(FIRST_LINE_BYTES), StandardCharsets.UTF_8);
        }
        Matcher interpreter = INTERPRETER.matcher(start);
        if (start.startsWith("\uFEFF#!") || start.startsWith("\uFFFD\uFFFD")) {
            throw cannotRun(program, "it begins with a byte order mark; save it as UTF-8 without a BOM");
        } else if (start.matches("(?s)#![^\n]*\r.*")) {
            throw cannotRun(program, "it has Windows line ends (CRLF); convert it with dos2unix");
        } else if (interpreter.lookingAt() && !Files.isExecutable(Path.of(interpreter.group(1)))) {
            throw cannotRun(program, "its interpreter " + interpreter.group(1) + " is not installed");
        }
    }

    private static IOException cannotRun(Path program, String cause) {
        return new IOException("cannot run " + program + ": " + cause);
    }
}

package io.heliograph.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the links between the Markdown pages, and the references to them from all other files of the project. */
class DocumentationLinksTest {

    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final Path DOCS = ROOT.resolve("docs");
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern RELATIVE_LINK = Pattern.compile("\\]\\(([^):\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
    private static final Pattern PAGE_PATH = Pattern.compile("(?<![\\w/-])(docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");
    private static final Pattern BINARY = Pattern.compile(".*\\.(png|jar|class|p12|gz|deb)");

    @Test
    void when_a_page_has_a_relative_link_then_its_file_and_anchor_exist() throws IOException {
        List<String> broken = new ArrayList<>();
        List<Path> pages = pages(ROOT);
        for (Path page : pages) {
            for (String link : matches(RELATIVE_LINK, prose(page))) {
                if (!resolves(page.getParent(), link.startsWith("#") ? page.getFileName() + link : link)) {
                    broken.add(ROOT.relativize(page) + ": " + link);
                }
            }
        }

        assertThat(pages).contains(ROOT.resolve("README.md"), DOCS.resolve("README.md"));
        assertThat(broken).isEmpty();
    }

    @Test
    void when_a_source_script_or_deployment_file_names_a_page_then_it_exists() throws IOException {
        List<String> named = new ArrayList<>();
        List<String> broken = new ArrayList<>();
        for (Path file : files(ROOT)) {
            // ISO 8859-1 decodes any bytes, and the paths are ASCII.
            for (String path : matches(PAGE_PATH, Files.readString(file, StandardCharsets.ISO_8859_1))) {
                named.add(path);
                if (!resolves(ROOT, path)) {
                    broken.add(ROOT.relativize(file) + ": " + path);
                }
            }
        }

        assertThat(named).isNotEmpty();
        assertThat(broken).isEmpty();
    }

    @Test
    void when_a_page_exists_then_the_index_links_to_it() throws IOException {
        List<Path> listed = new ArrayList<>(List.of(DOCS.resolve("README.md")));
        for (Path directory : List.of(DOCS, DOCS.resolve("runbooks"))) {
            matches(RELATIVE_LINK, prose(directory.resolve("README.md")))
                    .forEach(link -> listed.add(directory.resolve(link.replaceFirst("#.*", ""))));
        }

        assertThat(pages(DOCS)).isNotEmpty().isSubsetOf(listed);
    }

    private static boolean resolves(Path directory, String link) throws IOException {
        String[] parts = link.split("#", 2);
        Path target = directory.resolve(parts[0]);
        return Files.exists(target) && (parts.length == 1 || anchors(target).contains(parts[1]));
    }

    /** The anchors that GitHub derives from headings: lower case, without punctuation, and with hyphens for spaces. */
    private static List<String> anchors(Path page) throws IOException {
        return matches(HEADING, prose(page)).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w -]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private static String prose(Path page) throws IOException {
        return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }

    /** Markdown below {@code src} is a fragment of a page, and its links are checked in that page. */
    private static List<Path> pages(Path directory) throws IOException {
        return files(directory).stream()
                .filter(file -> file.toString().endsWith(".md"))
                .filter(file -> !ROOT.relativize(file).toString().contains("/src/"))
                .toList();
    }

    /** The files below a directory, without build output, binaries, and the hidden directories of Git and editors. */
    private static List<Path> files(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path each, BasicFileAttributes attributes) {
                String name = String.valueOf(each.getFileName());
                boolean isHidden = name.startsWith(".") && !name.equals(".ci") && !name.equals(".github");
                return !each.equals(directory) && (isHidden || name.equals("target"))
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.isRegularFile()
                        && !BINARY.matcher(file.toString()).matches()) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return files;
    }
}

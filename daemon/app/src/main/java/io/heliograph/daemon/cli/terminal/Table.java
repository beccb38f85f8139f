package io.heliograph.daemon.cli.terminal;

import io.heliograph.core.text.SafeText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** A text table with aligned columns. Unsafe characters in cells are replaced. */
public final class Table {

    private enum Colour {
        BOLD("1"),
        RED("31"),
        GREEN("32"),
        YELLOW("33");

        private final String code;

        Colour(String code) {
            this.code = code;
        }

        String around(String text) {
            return "\u001b[" + code + "m" + text + "\u001b[0m";
        }
    }

    /** Coloured words. Only state columns use them: elsewhere the same word can be a name. */
    private static final Map<String, Colour> STATES = Map.ofEntries(
            Map.entry("up", Colour.GREEN),
            Map.entry("ok", Colour.GREEN),
            Map.entry("yes", Colour.GREEN),
            Map.entry("leader", Colour.BOLD),
            Map.entry("down", Colour.RED),
            Map.entry("critical", Colour.RED),
            Map.entry("unreachable", Colour.RED),
            Map.entry("no response", Colour.RED),
            Map.entry("missing", Colour.RED),
            Map.entry("unknown", Colour.YELLOW),
            Map.entry("warning", Colour.YELLOW),
            Map.entry("fenced", Colour.YELLOW),
            Map.entry("parked", Colour.YELLOW),
            Map.entry("not yet", Colour.YELLOW));

    private final List<String> columns;
    private final List<String> stateColumns;
    private final List<List<String>> rows = new ArrayList<>();

    /**
     * @param stateColumns columns whose words get colours
     */
    public Table(List<String> columns, String... stateColumns) {
        this.columns = columns;
        this.stateColumns = List.of(stateColumns);
    }

    /** Adds a row with a cell for each column. */
    public void row(String... cells) {
        List<String> row = new ArrayList<>();
        for (String cell : cells) {
            row.add(SafeText.line(cell));
        }
        rows.add(row);
    }

    /** Returns a copy without the columns that are empty in every row. The first two always stay. */
    public Table withoutEmptyColumns() {
        List<Integer> kept = IntStream.range(0, columns.size())
                .filter(column -> column < 2
                        || rows.stream().anyMatch(row -> !row.get(column).isEmpty()))
                .boxed()
                .toList();
        Table table = new Table(kept.stream().map(columns::get).toList(), stateColumns.toArray(String[]::new));
        rows.forEach(row -> table.rows.add(kept.stream().map(row::get).toList()));
        return table;
    }

    /**
     * The lines, without trailing spaces.
     *
     * @param isColoured whether to use terminal colours
     */
    public List<String> lines(boolean isColoured) {
        int[] widths = new int[columns.size()];
        for (int i = 0; i < widths.length; i++) {
            widths[i] = columns.get(i).length();
            for (List<String> row : rows) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        List<String> lines = new ArrayList<>();
        String header = line(columns, widths, false);
        lines.add(isColoured ? Colour.BOLD.around(header) : header);
        rows.forEach(row -> lines.add(line(row, widths, isColoured)));
        return lines;
    }

    private String line(List<String> row, int[] widths, boolean isColoured) {
        StringBuilder line = new StringBuilder();
        int spaces = 0;
        for (int i = 0; i < widths.length; i++) {
            String cell = row.get(i);
            if (!cell.isEmpty()) {
                Colour colour = isColoured && stateColumns.contains(columns.get(i)) ? STATES.get(cell) : null;
                line.append(" ".repeat(spaces)).append(colour == null ? cell : colour.around(cell));
                spaces = 0;
            }
            spaces += widths[i] - cell.length() + 2;
        }
        return line.toString();
    }
}

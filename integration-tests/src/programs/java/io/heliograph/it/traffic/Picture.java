package io.heliograph.it.traffic;

import io.heliograph.it.traffic.DataCentre.Row;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Draws one failover as the applications see it: a line for each row, in the colour of the server that has it. */
final class Picture {

    private static final int WIDTH = 900;
    private static final int LEFT = 50;
    private static final int LANE = 44;
    private static final int TOP = 60;
    /** Colours of servers 1 to 3; people with any colour vision can distinguish them. */
    private static final List<String> COLOURS = List.of("#0072b2", "#e69f00", "#009e73");

    /**
     * An event, drawn as a line through all lanes.
     *
     * @param micros since the start of the picture
     */
    record Event(long micros, String text) {}

    private final StringBuilder svg = new StringBuilder();
    private final long fromMicros;
    private final long micros;

    private Picture(long fromMicros, long micros) {
        this.fromMicros = fromMicros;
        this.micros = micros;
    }

    static void write(
            Path file, String title, long fromMicros, long toMicros, int centres, List<Row> rows, List<Event> events) {
        String text = new Picture(fromMicros, toMicros - fromMicros).draw(title, centres, rows, events);
        try {
            Files.writeString(file, text);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    private double x(long since) {
        return LEFT + (double) since / micros * (WIDTH - LEFT - 30);
    }

    private void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }

    private String draw(String title, int centres, List<Row> rows, List<Event> events) {
        int bottom = TOP + centres * LANE;
        add(
                "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"sans-serif\" font-size=\"12\">",
                WIDTH, bottom + 30);
        add("<rect width=\"100%%\" height=\"100%%\" fill=\"#ffffff\"/>");
        add("<text x=\"10\" y=\"18\" font-size=\"14\" font-weight=\"bold\">%s</text>", title);
        for (int centre = 1; centre <= centres; centre++) {
            int at = WIDTH - 30 - 130 * (centres + 1 - centre);
            add("<rect x=\"%d\" y=\"8\" width=\"10\" height=\"10\" fill=\"%s\"/>", at, COLOURS.get(centre - 1));
            add("<text x=\"%d\" y=\"18\">server in dc%d</text>", at + 14, centre);
            add("<text x=\"10\" y=\"%d\">dc%d</text>", TOP + centre * LANE - LANE / 2 + 4, centre);
        }
        for (Row row : rows) {
            int y = TOP + row.centre() * LANE - LANE + 8;
            add(
                    "<path d=\"M%.1f %dv%d\" stroke=\"%s\" stroke-width=\"1.5\"/>",
                    x(row.atMicros() - fromMicros), y, LANE - 16, COLOURS.get(row.server() - 1));
        }
        for (int i = 0; i < events.size(); i++) {
            double x = x(events.get(i).micros());
            add("<path d=\"M%.1f %dV%d\" stroke=\"#555555\" stroke-dasharray=\"4 3\"/>", x, TOP - 6, bottom);
            add(
                    "<text x=\"%.1f\" y=\"%d\" fill=\"#333333\">%s</text>",
                    x + 3, TOP - 24 + i % 2 * 14, events.get(i).text());
        }
        for (long second = 0; second * 1_000_000 <= micros; second++) {
            add("<text x=\"%.1f\" y=\"%d\" fill=\"#555555\">%d s</text>", x(second * 1_000_000), bottom + 18, second);
        }
        return svg.append("</svg>\n").toString();
    }
}

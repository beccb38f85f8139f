package io.heliograph.it.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import io.heliograph.it.traffic.DataCentre.Row;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TrueMastersTest {

    private final TrueMasters masters = new TrueMasters();

    @BeforeEach
    void failOver() {
        masters.promoted(1, 0);
        masters.promoted(2, 100);
    }

    @Test
    void rows_on_the_old_master_count_from_the_moment_of_the_promotion() {
        assertThat(masters.writtenElsewhere(List.of(row(1, 99), row(1, 100), row(2, 100), row(1, 9_000_000))))
                .containsExactly(row(1, 100), row(1, 9_000_000));
    }

    @Test
    void rows_on_a_server_that_has_not_been_promoted_count() {
        List<Row> rows = List.of(row(2, 99), row(3, 150));

        assertThat(masters.writtenElsewhere(rows)).isEqualTo(rows);
    }

    @Test
    void a_second_promotion_does_not_excuse_the_rows_before_it() {
        masters.promoted(1, 200);

        assertThat(masters.writtenElsewhere(List.of(row(1, 50), row(1, 150), row(1, 250))))
                .containsExactly(row(1, 150));
    }

    @Test
    void a_row_that_was_sent_in_time_counts_if_the_old_master_executes_it_late() {
        Row held = new Row(3, 1, 1, 90, 150);

        assertThat(masters.writtenElsewhere(List.of(held))).containsExactly(held);
    }

    private static Row row(int server, long atMicros) {
        return new Row(3, 1, server, atMicros, atMicros);
    }
}

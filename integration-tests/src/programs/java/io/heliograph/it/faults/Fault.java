package io.heliograph.it.faults;

import java.util.Set;

/**
 * An active fault.
 *
 * @param description for the log
 * @param held nodes and stores whose processes no other fault may use until the end
 * @param end reverts the fault
 */
record Fault(String description, Set<String> held, Runnable end) {
    /** A fault without a duration, such as a request. */
    static Fault momentary(String description) {
        return new Fault(description, Set.of(), () -> {});
    }
}

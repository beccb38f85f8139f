package io.heliograph.core.condition;

import io.heliograph.command.remedy.Remedy;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A secret that crosses a network without encryption, although no setting permits that. Loopback is no network.
 *
 * @param fact which secret travels where, as in {@link ActiveCondition#facts}
 * @param step whole sentences, which name the setting that encrypts the connection and the one that permits clear text
 */
public record UnencryptedSecret(String fact, String step) {

    /** A node's one condition for all such secrets; empty if there are none. */
    public static Optional<ActiveCondition> condition(List<UnencryptedSecret> all) {
        String steps = all.stream().map(UnencryptedSecret::step).distinct().collect(Collectors.joining(" "));
        List<String> facts = all.stream().map(UnencryptedSecret::fact).toList();
        return facts.stream()
                .findFirst()
                .map(first -> ActiveCondition.of(Condition.UNENCRYPTED_SECRET, first, Remedy.of(steps))
                        .withFacts(facts.subList(1, facts.size())));
    }
}

package io.heliograph.core.condition;

import io.heliograph.command.remedy.Remedy;
import io.heliograph.core.condition.Condition.Severity;
import io.heliograph.net.HostPort;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * One thing that is wrong with a cluster, a node or a store. It must contain no secret, because the role {@code read}
 * and the notifications show it.
 *
 * @param server the database server that it is about; null for the master, and for the subject as a whole
 * @param facts what has happened, without advice; each begins in lower case, and has no full stop
 * @param cause the server from whose own condition this one follows; null for none
 * @param since when this node first showed it; {@link Instant#EPOCH} if that is not tracked
 */
public record ActiveCondition(
        Condition kind,
        @Nullable HostPort server,
        Impact impact,
        List<String> facts,
        Remedy remedy,
        @Nullable HostPort cause,
        Instant since) {

    /** An address, a path or a variable keeps its case. */
    private static final Pattern PLAIN_WORD = Pattern.compile("[a-z]+ ");

    public ActiveCondition {
        facts = List.copyOf(facts);
    }

    /** With the usual impact of its kind. */
    public ActiveCondition(Condition kind, @Nullable HostPort server, String fact, Remedy remedy) {
        this(kind, server, kind.impact(), List.of(fact), remedy, null, Instant.EPOCH);
    }

    /** A condition that is about no database server. */
    public static ActiveCondition of(Condition kind, String fact, Remedy remedy) {
        return new ActiveCondition(kind, null, fact, remedy);
    }

    public Severity severity() {
        return impact.severity();
    }

    /** The facts in one line, for the log. */
    public String message() {
        return String.join("; ", facts);
    }

    /** The facts as sentences. */
    public List<String> sentences() {
        return facts.stream().map(ActiveCondition::sentence).toList();
    }

    /** Adds the capital letter and the full stop to a clause. */
    public static String sentence(String clause) {
        return (PLAIN_WORD.matcher(clause).lookingAt() ? StringUtils.capitalize(clause) : clause) + ".";
    }

    /** Whether both are the same problem, even if its details have changed. */
    public boolean isSameAs(ActiveCondition other) {
        return kind == other.kind && Objects.equals(server, other.server);
    }

    /** Appends a fact, unless it is empty. */
    public ActiveCondition withFact(String fact) {
        return fact.isEmpty() ? this : withFacts(List.of(fact));
    }

    public ActiveCondition withFacts(List<String> more) {
        return new ActiveCondition(
                kind,
                server,
                impact,
                Stream.concat(facts.stream(), more.stream()).toList(),
                remedy,
                cause,
                since);
    }

    public ActiveCondition withImpact(Impact next) {
        return new ActiveCondition(kind, server, next, facts, remedy, cause, since);
    }

    public ActiveCondition withRemedy(Remedy next) {
        return new ActiveCondition(kind, server, impact, facts, next, cause, since);
    }

    public ActiveCondition withCause(@Nullable HostPort next) {
        return new ActiveCondition(kind, server, impact, facts, remedy, next, since);
    }

    public ActiveCondition withSince(Instant time) {
        return new ActiveCondition(kind, server, impact, facts, remedy, cause, time);
    }
}

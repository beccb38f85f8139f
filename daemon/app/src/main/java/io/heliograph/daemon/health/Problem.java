package io.heliograph.daemon.health;

import io.heliograph.core.condition.ActiveCondition;
import io.heliograph.core.condition.Condition;
import io.heliograph.core.condition.Condition.Severity;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A condition of one subject, with the conditions that end when it does.
 *
 * @param consequences have none of their own. For {@link Condition#OLD_MASTER}, they include its causes
 */
public record Problem(Subject subject, ActiveCondition condition, List<Problem> consequences) {

    static final Comparator<Problem> WORST_FIRST =
            Comparator.comparing(problem -> problem.condition().impact());

    public Problem(Subject subject, ActiveCondition condition) {
        this(subject, condition, List.of());
    }

    /** One sentence without a full stop, such as {@code orders has no working master}. */
    public String title() {
        if (is(Condition.NO_QUORUM) && subject.type() == Subject.Type.GROUP) {
            return "This node cannot reach a leader";
        } else if (is(Condition.STATE_MISMATCH) && subject.type() == Subject.Type.CLUSTER) {
            return subject + " is held, because the nodes differ about its master";
        }
        boolean isStaleCluster = is(Condition.OLD_MASTER) && subject.type() == Subject.Type.CLUSTER;
        return subject
                + (isStaleCluster ? " has a data centre that " : " ")
                + condition.kind().title();
    }

    public Severity severity() {
        return condition.severity();
    }

    /** This problem without its consequences, followed by each of them. */
    public Stream<Problem> flatten() {
        return Stream.concat(Stream.of(new Problem(subject, condition)), consequences.stream());
    }

    boolean is(Condition kind) {
        return condition.kind() == kind;
    }

    /** Removes the matching problems from a list, and returns this one with them as its consequences. */
    Problem absorb(List<Problem> others, Predicate<Problem> followsFromThis) {
        List<Problem> absorbed = others.stream()
                .filter(followsFromThis)
                .flatMap(Problem::flatten)
                .toList();
        others.removeIf(followsFromThis);
        return new Problem(subject, condition, absorbed);
    }

    /** The highest severity; {@link Severity#OK} for no problems. */
    static Severity worstOf(Stream<Problem> problems) {
        return problems.map(Problem::severity).max(Comparator.naturalOrder()).orElse(Severity.OK);
    }
}

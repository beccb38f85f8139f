package io.heliograph.it.daemon;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * One group for the tests of a class, because its start costs more CPU time than most tests. Each test finds all nodes
 * running, and no cluster. The test after a failed one gets a new group.
 */
public final class SharedGroup implements AfterEachCallback, AfterAllCallback {

    private final Supplier<GroupBuilder> settings;
    private @Nullable HeliographGroup group;
    private boolean isChanged;

    public SharedGroup(Supplier<GroupBuilder> settings) {
        this.settings = settings;
    }

    /** Returns the group, which uses the newest formats. */
    public HeliographGroup get() {
        if (isChanged) {
            discard();
        }
        HeliographGroup running = group;
        if (running == null) {
            running = settings.get().start();
            group = running;
            running.awaitNewestFormats();
        }
        return running;
    }

    /** Gives the next test a new group, because this one changes more than clusters. */
    public void discardAfterTest() {
        isChanged = true;
    }

    @Override
    public void afterEach(ExtensionContext test) {
        HeliographGroup used = group;
        if (used == null || isChanged || test.getExecutionException().isPresent()) {
            discard();
            return;
        }
        isChanged = true; // until it is clean
        used.startAll();
        HeliographNode leader = used.awaitLeader();
        leader.get("/v1/clusters")
                .orThrow()
                .findValuesAsText("alias")
                .forEach(alias -> leader.delete("/v1/clusters/" + alias + "?deleteKeys=true")
                        .orThrow());
        isChanged = false;
    }

    @Override
    public void afterAll(ExtensionContext tests) {
        discard();
    }

    /** Closes the group now, for a test that starts one of its own. */
    public void discard() {
        if (group != null) {
            group.close();
        }
        group = null;
        isChanged = false;
    }
}

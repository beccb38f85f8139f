package io.heliograph.daemon.admin;

import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.core.masters.Decision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Keeps a revocation from leaving the group without an administrator. */
public final class TokenRevocation {

    private TokenRevocation() {}

    /**
     * Returns the hashes of the other admin tokens, one of which must still be valid when the revocation is applied.
     * The list is empty if the revocation needs no such check.
     *
     * @return a conflict if no other caller could create tokens afterwards
     */
    public static Decision<List<String>> remainingAdmins(Tokens known, String name) {
        // another node can have it in its file
        boolean mayBeLast =
                (isAdmin(known.tokens().get(name)) || !known.tokens().containsKey(name))
                        && known.certificates().values().stream().noneMatch(caller -> caller.role() == Role.ADMIN);
        List<String> others = known.tokens().entrySet().stream()
                .filter(each -> !each.getKey().equals(name) && isAdmin(each.getValue()))
                .map(each -> each.getValue().hash().toString())
                .toList();
        if (isAdmin(known.tokens().get(name)) && mayBeLast && others.isEmpty()) {
            return Decision.conflict(
                    "'" + name + "' is the only token that can always create others; create another one first");
        }
        return Decision.of(mayBeLast ? others : List.of());
    }

    /** Whether this is an admin token that can always create others. */
    private static boolean isAdmin(@Nullable Token token) {
        return token != null && token.role() == Role.ADMIN && token.expiresAt() == 0 && !token.isSuspended();
    }
}

package io.heliograph.fsm;

import static io.heliograph.fsm.Results.withoutKeys;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.command.Command.RevokeToken;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Applies the commands that create, confirm and revoke access tokens. */
final class TokenCommands {

    private TokenCommands() {}

    /** Expired tokens are kept as long as there is room, so that operators see why a tool is rejected. */
    static CommandResult createToken(ReplicatedState now, AccessToken token) {
        Map<String, AccessToken> next = new HashMap<>(now.tokens().byName());
        AccessToken known = next.get(token.name());
        if (known != null && !known.isExpired(token.createdAt())) {
            boolean isSame = known.hash().equals(token.hash())
                    && known.role().equals(token.role())
                    && known.clusters().equals(token.clusters())
                    && (known.expiresAt() == 0) == (token.expiresAt() == 0);
            return isSame ? confirm(now, token.name(), List.of()) : new Refused.TokenExists(token.name());
        }
        if (next.size() >= AccessTokens.MAX) {
            next.values().removeIf(each -> each.isExpired(token.createdAt()));
        }
        if (next.size() >= AccessTokens.MAX) {
            return new Refused.TooManyTokens(AccessTokens.MAX);
        }
        next.put(token.name(), token);
        now.setTokens(now.tokens().with(next, now.tokens().revoked()).confirming(token.name(), List.of()));
        return withoutKeys(true);
    }

    static CommandResult revokeToken(ReplicatedState now, RevokeToken command) {
        Map<String, AccessToken> next = new HashMap<>(now.tokens().byName());
        Set<String> revoked = new HashSet<>(now.tokens().revoked());
        boolean mayBeLastAdmin = !command.otherAdmins().isEmpty();
        if (mayBeLastAdmin && revoked.containsAll(command.otherAdmins())) {
            return new Refused.LastAdminToken(command.name());
        }
        AccessToken known = next.remove(command.name());
        if (known == null && command.fileHashes().isEmpty()) {
            return new Refused.UnknownToken(command.name());
        }
        if (known != null && mayBeLastAdmin) {
            // the commands that revoke the other administrators name this one by its hash
            revoked.add(known.hash());
        }
        boolean hasNewRevocation = revoked.addAll(command.fileHashes());
        now.setTokens(now.tokens().with(next, revoked).confirming(command.name(), List.of()));
        return withoutKeys(known != null || hasNewRevocation);
    }

    static CommandResult confirmToken(ReplicatedState now, Command.ConfirmToken command) {
        return now.tokens().byName().containsKey(command.name())
                        || !command.fileHashes().isEmpty()
                ? confirm(now, command.name(), command.fileHashes())
                : new Refused.UnknownToken(command.name());
    }

    private static CommandResult confirm(ReplicatedState now, String name, List<String> fileHashes) {
        AccessTokens before = now.tokens();
        now.setTokens(before.confirming(name, fileHashes));
        return withoutKeys(!now.tokens().equals(before));
    }

    /** Suspends all tokens, and adds the administrator who can confirm them, even beyond {@link AccessTokens#MAX}. */
    static AccessTokens restored(AccessTokens old, AccessToken admin) {
        Map<String, AccessToken> next = new HashMap<>(old.byName());
        next.put(admin.name(), admin);
        return old.with(next, old.revoked()).suspendedAt(admin.createdAt()).confirming(admin.name(), List.of());
    }
}

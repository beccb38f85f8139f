package io.heliograph.core.auth;

import io.heliograph.command.AccessToken;
import io.heliograph.core.auth.Tokens.Token;
import io.heliograph.fsm.AccessTokens;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All callers that this node accepts: those of its tokens file, unless the group has revoked them, and those in the
 * replicated state. If a name is in both, the file takes precedence, because it must work without a quorum.
 * Thread-safe.
 */
public final class KnownTokens implements Supplier<Tokens> {

    private record Merged(Tokens ofFile, AccessTokens ofGroup, Tokens all) {}

    private final Supplier<Tokens> file;
    private final Supplier<AccessTokens> group;
    private volatile @Nullable Merged newest;

    /**
     * @param file the current content of the tokens file
     * @param group the tokens in the replicated state
     */
    public KnownTokens(Supplier<Tokens> file, Supplier<AccessTokens> group) {
        this.file = file;
        this.group = group;
    }

    /** Called for each request. Changed content is always a new object, so a comparison by identity suffices. */
    @Override
    @SuppressWarnings("ReferenceEquality")
    public Tokens get() {
        Tokens ofFile = file.get();
        AccessTokens ofGroup = group.get();
        Merged known = newest;
        if (known == null || known.ofFile != ofFile || known.ofGroup != ofGroup) {
            known = new Merged(ofFile, ofGroup, merge(ofFile, ofGroup));
            newest = known;
        }
        return known.all;
    }

    /** The tokens in the file that the group has not revoked. */
    public Map<String, Token> ofFile() {
        return ofFile(file.get(), group.get());
    }

    private static Map<String, Token> ofFile(Tokens ofFile, AccessTokens ofGroup) {
        Map<String, Token> accepted = new TreeMap<>(ofFile.tokens());
        accepted.values()
                .removeIf(token -> ofGroup.revoked().contains(token.hash().toString()));
        accepted.replaceAll((name, token) -> new Token(
                token.role(),
                token.hash(),
                token.clusters(),
                token.expiresAt(),
                ofGroup.isSuspendedInFile(token.hash().toString(), token.hash().createdAt())));
        return accepted;
    }

    private static Tokens merge(Tokens ofFile, AccessTokens ofGroup) {
        Map<String, Token> all = new HashMap<>();
        ofGroup.byName()
                .forEach((name, token) ->
                        token(token, ofGroup.isSuspended(name)).ifPresent(known -> all.put(name, known)));
        all.putAll(ofFile(ofFile, ofGroup));
        return new Tokens(all, ofFile.certificates());
    }

    /** Empty if another version created a token that this one does not accept. */
    private static Optional<Token> token(AccessToken token, boolean isSuspended) {
        try {
            SecretHash hash = SecretHash.parse(token.hash());
            return Role.of(token.role())
                    .map(role -> new Token(role, hash, token.clusters(), token.expiresAt(), isSuspended));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}

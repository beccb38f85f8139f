package io.heliograph.daemon.node;

import io.heliograph.command.AccessToken;
import io.heliograph.command.Command;
import io.heliograph.core.auth.KnownTokens;
import io.heliograph.core.auth.Role;
import io.heliograph.core.auth.SecretHash;
import io.heliograph.core.auth.Tokens;
import io.heliograph.core.config.Configuration;
import io.heliograph.core.config.ConfigurationException;
import io.heliograph.core.config.TokensFile;
import io.heliograph.fsm.AccessTokens;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The tokens of one restore: the new admin token, and the old ones of the group and of this node's tokens file. */
final class RestoredTokens {

    private final Tokens file;
    private final AccessTokens old;
    private final String secret = SecretHash.generate();
    private final AccessToken admin;

    /** @throws IOException if the tokens file is invalid */
    RestoredTokens(Configuration configuration, AccessTokens old) throws IOException {
        Configuration.Auth auth = configuration.http().auth();
        try {
            this.file = auth == null ? Tokens.NONE : TokensFile.read(auth.tokensFile());
        } catch (ConfigurationException e) {
            throw new IOException(e.getMessage(), e);
        }
        this.old = old;
        String name = IntStream.iterate(1, number -> number + 1)
                .mapToObj(number -> "restore-" + number)
                .filter(each ->
                        !old.byName().containsKey(each) && !file.tokens().containsKey(each))
                .findFirst()
                .orElseThrow();
        String hash = SecretHash.ofGenerated(secret).toString();
        this.admin = new AccessToken(name, Role.ADMIN.word(), List.of(), hash, "", System.currentTimeMillis(), 0);
    }

    AccessToken admin() {
        return admin;
    }

    /** The new admin token, with its secret. */
    String bearer() {
        return Tokens.bearer(admin.name(), secret);
    }

    /** @throws IOException if a name is unknown, or its token is known to be revoked */
    List<Command> confirmations(List<String> names) throws IOException {
        Map<String, Tokens.Token> inFile = new KnownTokens(() -> file, () -> old).ofFile();
        List<Command> commands = new ArrayList<>();
        for (String name : names) {
            if (!inFile.containsKey(name) && !old.byName().containsKey(name)) {
                throw new IOException("--confirm-token: the token '" + name
                        + "' is unknown or revoked; nothing was changed. To list the tokens, use --dry-run without it");
            }
            commands.add(new Command.ConfirmToken(
                    name,
                    Stream.ofNullable(inFile.get(name))
                            .map(token -> token.hash().toString())
                            .toList()));
        }
        return commands;
    }

    /** The names of the tokens that this node will reject until they are confirmed; sorted. */
    List<String> suspendedIn(AccessTokens restored) {
        return new KnownTokens(() -> file, () -> restored)
                .get().tokens().entrySet().stream()
                        .filter(each -> each.getValue().isSuspended())
                        .map(Map.Entry::getKey)
                        .toList();
    }
}

package io.heliograph.failover.db.client;

import io.heliograph.failover.db.Outcome;
import java.io.IOException;
import java.net.ConnectException;

/** A request to a server, which can fail. */
@FunctionalInterface
public interface ServerRequest<T> {
    T send() throws ServerError, IOException;

    /** Sends the request, and returns a failure as a value. */
    static <T> Outcome<T> outcomeOf(ServerRequest<T> request) {
        try {
            return Outcome.ok(request.send());
        } catch (NotSent e) {
            return Outcome.failed(Outcome.State.NOT_SENT, String.valueOf(e.getMessage()));
        } catch (ConnectException e) {
            return Outcome.refused();
        } catch (IOException e) {
            return Outcome.failed(Outcome.State.UNREACHABLE, String.valueOf(e.getMessage()));
        } catch (ServerError e) {
            return e.toOutcome();
        } catch (RuntimeException e) {
            return Outcome.failed(Outcome.State.ERROR, ServerError.describeInvalid(e));
        }
    }
}

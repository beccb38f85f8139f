package io.heliograph.daemon.http.v1;

import io.heliograph.command.Command;
import io.heliograph.command.KnownStore;
import io.heliograph.core.masters.Intent;
import io.heliograph.core.masters.WriteOutcome;
import io.heliograph.core.masters.WriteService;
import io.heliograph.daemon.admin.NameCheck;
import io.heliograph.daemon.health.MemberStatus.Member;
import io.heliograph.daemon.http.server.ApiRequest;
import io.heliograph.daemon.http.server.ApiResponse;
import io.heliograph.daemon.http.server.HttpProblem;
import io.heliograph.daemon.http.server.Json;
import io.heliograph.daemon.http.server.ProblemKind;
import io.heliograph.daemon.http.server.RouteAccess;
import io.heliograph.daemon.http.server.Router;
import io.heliograph.daemon.http.write.LocalNode;
import io.heliograph.daemon.http.write.WriteHandler;
import io.heliograph.daemon.json.InvalidField;
import io.heliograph.daemon.json.RequestSchema;
import io.heliograph.daemon.json.ResponseSchema;
import io.heliograph.net.HostPort;
import io.heliograph.raft.CommitOutcome;
import io.heliograph.raft.MemberChange;
import io.heliograph.raft.MembershipStatus;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/** {@code /v1/members}: lists the members of the group, and adds, replaces or removes one. */
public record MembersApi(LocalNode node, WriteService service, WriteHandler writes) {

    private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    @RequestSchema("addMember")
    record AddMember(String id, HostPort raft, String http) {}

    @RequestSchema("updateMember")
    record ReplaceMember(HostPort raft, String http) {}

    @ResponseSchema("MembersChanged")
    record MembersChanged(String outcome, boolean changed, long index, List<Member> members) {}

    public void addTo(Router router) {
        router.add("GET", "/v1/members", request -> {
                    MembershipStatus status = node.log().membershipStatus();
                    if (status.state() != MembershipStatus.State.MEMBER) {
                        throw new HttpProblem(ProblemKind.CATCHING_UP, "this node is not a member: " + status.note());
                    }
                    return ApiResponse.list(list());
                })
                .add("POST", "/v1/members", RouteAccess.ADMIN, this::add)
                .add("PUT", "/v1/members/{id}", RouteAccess.ADMIN, this::replace)
                .add("DELETE", "/v1/members/{id}", RouteAccess.ADMIN, this::remove)
                .add("DELETE", "/v1/members/{id}/stores/{store}", RouteAccess.ADMIN, this::retireStore);
    }

    private List<Member> list() {
        return node.log().members().stream().map(Member::of).toList();
    }

    private ApiResponse add(ApiRequest request) {
        AddMember body = Json.body(request.body(), AddMember.class);
        return render(change(request, checked(body.id(), body.raft().toString(), body.http())));
    }

    private ApiResponse replace(ApiRequest request) {
        ReplaceMember body = Json.body(request.body(), ReplaceMember.class);
        MemberChange.Replace replace =
                new MemberChange.Replace(checkId(request.path("id")), checkRaft(body.raft()), checkHttp(body.http()));
        return render(change(request, replace));
    }

    private ApiResponse remove(ApiRequest request) {
        return render(change(request, new MemberChange.Remove(checkId(request.path("id")))));
    }

    private ApiResponse retireStore(ApiRequest request) {
        String id = checkId(request.path("id"));
        String name = request.path("store");
        node.catchUp();
        List<KnownStore> stores = node.state().stores().of(id).stream()
                .filter(store -> store.name().equals(name))
                .toList();
        if (stores.isEmpty()) {
            throw HttpProblem.conflict(
                    "the group knows no store " + id + "/" + name + "; heliograph status lists the missing stores");
        } else if (stores.stream().noneMatch(KnownStore::isMissing)) {
            throw HttpProblem.conflict(
                    "the store " + id + "/" + name + " is still configured; remove it from the file of " + id
                            + ", and reload that node. If the node is lost for good, use heliograph member remove");
        }
        return writes.render(writes.commit(request, () -> service.append(new Command.ForgetStores(id, name))));
    }

    /** Changes the members; blocks until the outcome is known. */
    public WriteOutcome change(ApiRequest request, MemberChange change) {
        Duration timeout = node.configuration().http().requestTimeout();
        boolean isRepeated = change instanceof MemberChange.Add add
                && node.tryCatchUp()
                && node.log()
                        .member(add.id())
                        .filter(known ->
                                known.raft().equals(add.raft()) && known.http().equals(add.http()))
                        .isPresent();
        return writes.commit(
                request,
                () -> service.claim(Intent.ofMember(change.id(), change))
                        .orElseGet(() -> outcome(
                                node.log().changeMembers(change, timeout).join(), !isRepeated)));
    }

    private static WriteOutcome outcome(CommitOutcome outcome, boolean changed) {
        if (outcome instanceof CommitOutcome.Committed committed) {
            return new WriteOutcome.MembersChanged(committed.index(), changed);
        }
        if (outcome instanceof CommitOutcome.Rejected rejected) {
            return rejected.reason() == CommitOutcome.Reason.REFUSED
                    ? new WriteOutcome.Refused(rejected.message())
                    : new WriteOutcome.Unavailable(rejected.message());
        }
        return new WriteOutcome.Unknown(((CommitOutcome.Unknown) outcome).cause());
    }

    private ApiResponse render(WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.MembersChanged changed) {
            return ApiResponse.ok(new MembersChanged("committed", changed.changed(), changed.index(), list()));
        }
        return WriteHandler.problem(outcome);
    }

    /**
     * @throws HttpProblem 400 if a value is invalid
     */
    public static MemberChange.Add checked(String id, String raft, String http) {
        return new MemberChange.Add(checkId(id), checkRaft(Fields.address("raft", raft)), checkHttp(http));
    }

    private static String checkRaft(HostPort raft) {
        NameCheck.problemOf(raft).ifPresent(problem -> {
            throw HttpProblem.badRequest(problem).about("raft");
        });
        return raft.toString();
    }

    private static String checkId(String id) {
        if (!ID.matcher(id).matches()) {
            throw HttpProblem.badRequest("a node id is 1 to 64 letters, digits, dots, dashes and underscores");
        }
        return id;
    }

    private static String checkHttp(String http) {
        try {
            URI uri = new URI(http);
            boolean isValid = ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))
                    && uri.getHost() != null
                    && (uri.getPath() == null || uri.getPath().isEmpty())
                    && uri.getQuery() == null;
            if (isValid) {
                return http;
            }
        } catch (URISyntaxException e) {
            // rejected below
        }
        throw HttpProblem.badRequest(InvalidField.subject("http") + ": '" + http + "' is not like http://host:port")
                .about("http");
    }
}

package io.heliograph.kv.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.heliograph.kv.Deadline;
import io.heliograph.kv.Fences;
import io.heliograph.kv.Owner;
import io.heliograph.kv.Revision;
import io.heliograph.kv.StoreResult;
import io.heliograph.kv.WriteCondition;
import io.heliograph.kv.WriteSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes one batch to etcd, without reading first. A request is one transaction that checks the owner. It contains a
 * nested transaction for each write set, in which etcd itself compares the fence. Fences have a fixed width, so that
 * their order as bytes is their order as numbers.
 */
final class EtcdDelivery {

    /**
     * A transaction and any of its nested ones may have 128 operations together ({@code --max-txn-ops}). A write set
     * needs up to 63.
     */
    private static final int MAX_WRITE_SETS_PER_REQUEST = 63;

    /** Well below the default of {@code --max-request-bytes}, 1.5 MiB. */
    private static final int MAX_REQUEST_BYTES = 1_000_000;

    private static final int MAX_ATTEMPTS = 5;

    /** A write set, and its nested transaction. */
    private record Write(WriteSet set, RequestOp transaction) {}

    private final EtcdConnection connection;
    private final EtcdKeys keys;
    private final Owner owner;
    private final WriteCondition condition;
    private final Deadline deadline;

    /** The value that the owner's key is assumed to have; null for no key. */
    private @Nullable String expectedOwner;

    /** Ends the batch: an outage, a refused login, or another owner. */
    private @Nullable StoreResult resultForRemaining;

    /** @param deadline after it, no request is started */
    EtcdDelivery(EtcdConnection connection, EtcdKeys keys, Owner owner, WriteCondition condition, Deadline deadline) {
        this.connection = connection;
        this.keys = keys;
        this.owner = owner;
        this.condition = condition;
        this.deadline = deadline;
        this.expectedOwner = owner.text();
    }

    /** Returns the results in the order of the batch. */
    List<StoreResult> run(List<WriteSet> batch) {
        List<StoreResult> results = new ArrayList<>();
        List<Write> together = new ArrayList<>();
        int bytes = 0;
        for (WriteSet set : batch) {
            Write write = new Write(set, transaction(set));
            int size = write.transaction().getSerializedSize();
            if (together.size() == MAX_WRITE_SETS_PER_REQUEST || bytes + size > MAX_REQUEST_BYTES) {
                results.addAll(write(together));
                together.clear();
                bytes = 0;
            }
            together.add(write);
            bytes += size;
        }
        results.addAll(write(together));
        return results;
    }

    /** etcd refuses a request as a whole, so its write sets are then sent one by one. */
    private List<StoreResult> write(List<Write> writes) {
        if (resultForRemaining == null && deadline.hasPassed()) {
            resultForRemaining = new StoreResult.Unavailable("not sent: etcd is too slow");
        }
        if (writes.isEmpty()) {
            return List.of();
        } else if (resultForRemaining != null) {
            return Collections.nCopies(writes.size(), resultForRemaining);
        }
        try {
            return send(writes);
        } catch (EtcdFailure e) {
            if (e.kind() == EtcdFailure.Kind.REFUSED && writes.size() > 1) {
                List<StoreResult> results = new ArrayList<>();
                writes.forEach(each -> results.addAll(write(List.of(each))));
                return results;
            } else if (e.kind() != EtcdFailure.Kind.REFUSED) {
                resultForRemaining = e.result().isOutage()
                        ? new StoreResult.Unavailable(String.valueOf(e.getMessage()))
                        : e.result();
            }
            return Collections.nCopies(writes.size(), e.result());
        }
    }

    private List<StoreResult> send(List<Write> writes) throws EtcdFailure {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            TxnResponse response = connection.send(request(writes));
            if (response.getSucceeded()) {
                expectedOwner = mustClaim() ? owner.text() : expectedOwner;
                List<StoreResult> results = new ArrayList<>();
                for (int i = 0; i < writes.size(); i++) {
                    results.add(
                            result(writes.get(i).set(), response.getResponses(i).getResponseTxn()));
                }
                return results;
            }
            expectedOwner = value(response.getResponses(0)).orElse(null);
            Optional<StoreResult> rejection = owner.rejection(expectedOwner == null ? "" : expectedOwner);
            if (rejection.isPresent()) {
                resultForRemaining = rejection.get();
                return Collections.nCopies(writes.size(), rejection.get());
            }
        }
        return Collections.nCopies(writes.size(), new StoreResult.Conflict("the owner of the store keeps changing"));
    }

    private boolean mustClaim() {
        return expectedOwner == null || owner.mustUpdate(expectedOwner);
    }

    private TxnRequest request(List<Write> writes) {
        Compare.Builder isOwner =
                Compare.newBuilder().setKey(keys.of(Owner.KEY)).setResult(Compare.CompareResult.EQUAL);
        if (expectedOwner == null) {
            isOwner.setTarget(Compare.CompareTarget.VERSION).setVersion(0);
        } else {
            isOwner.setTarget(Compare.CompareTarget.VALUE).setValue(ByteString.copyFromUtf8(expectedOwner));
        }
        TxnRequest.Builder request = TxnRequest.newBuilder().addCompare(isOwner).addFailure(keys.get(Owner.KEY));
        writes.forEach(each -> request.addSuccess(each.transaction()));
        if (mustClaim()) {
            request.addSuccess(keys.put(Owner.KEY, owner.text()));
        }
        return request.build();
    }

    /**
     * The success branch means "fenced", and the failure branch writes. A comparison with a missing key is false, so a
     * new head is written.
     */
    private RequestOp transaction(WriteSet set) {
        String fence = Fences.fenceKey(set.head());
        TxnRequest.Builder transaction = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(keys.of(fence))
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setResult(Compare.CompareResult.GREATER)
                        .setValue(ByteString.copyFromUtf8(fixedWidth(condition.highestAllowed(set.revision())))))
                .addSuccess(keys.get(fence))
                .addFailure(keys.put(fence, fixedWidth(set.revision())));
        set.entries()
                .forEach(entry -> transaction.addFailure(
                        set.isDeletion() ? keys.delete(entry.key()) : keys.put(entry.key(), entry.value())));
        return RequestOp.newBuilder().setRequestTxn(transaction).build();
    }

    private StoreResult result(WriteSet set, TxnResponse response) {
        if (!response.getSucceeded()) {
            return new StoreResult.Delivered();
        }
        Revision found = Revision.parse(value(response.getResponses(0)).orElse(""));
        return condition
                .refusal(set.revision(), found)
                .orElseGet(() -> new StoreResult.Rejected("the key " + keys.prefix() + Fences.fenceKey(set.head())
                        + " holds no revision of 16 digits; delete it"));
    }

    private static String fixedWidth(Revision revision) {
        return String.format(Locale.ROOT, "%016d", revision.value());
    }

    /** The value in the response to {@link EtcdKeys#get}; empty if the key does not exist. */
    static Optional<String> value(ResponseOp response) {
        return response.getResponseRange().getKvsList().stream()
                .map(KeyValue::getValue)
                .map(EtcdKeys::text)
                .findFirst();
    }
}

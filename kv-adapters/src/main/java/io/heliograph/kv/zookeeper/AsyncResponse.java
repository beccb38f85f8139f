package io.heliograph.kv.zookeeper;

import io.heliograph.kv.Deadline;
import io.heliograph.kv.ReadBudget;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntUnaryOperator;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.HeliographClientLimits;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * The response to an asynchronous request. ZooKeeper processes the requests of a connection in order and without
 * waiting for the client, so that many requests take hardly longer than one.
 */
final class AsyncResponse<T> {

    /** More than the data of a fence or of the owner. */
    private static final int MAX_METADATA_BYTES = 4_096;

    private record Result<T>(Code code, @Nullable T value) {}

    private final CompletableFuture<Result<T>> future = new CompletableFuture<>();

    private AsyncResponse() {}

    /** Reads a fence or the owner. Data that is too long for either is cut off. */
    static AsyncResponse<Znode> node(ZooKeeper client, String path) {
        return node(client, path, length -> Math.min(length, MAX_METADATA_BYTES));
    }

    /** Reads the node of a key. Its data is dropped on arrival if it exceeds the budget. */
    static AsyncResponse<Znode> entry(ZooKeeper client, String path, ReadBudget budget) {
        return node(client, path, length -> budget.take(length) ? length : 0);
    }

    private static AsyncResponse<Znode> node(ZooKeeper client, String path, IntUnaryOperator bytesToKeep) {
        AsyncResponse<Znode> response = new AsyncResponse<>();
        client.getData(
                path,
                false,
                (int rc, String p, Object context, byte @Nullable [] data, @Nullable Stat stat) -> response.complete(
                        rc,
                        stat == null
                                ? null
                                : Znode.of(
                                        data == null ? null : Arrays.copyOf(data, bytesToKeep.applyAsInt(data.length)),
                                        stat.getVersion())),
                null);
        return response;
    }

    /** Reads the metadata of a node. */
    static AsyncResponse<Stat> exists(ZooKeeper client, String path) {
        AsyncResponse<Stat> response = new AsyncResponse<>();
        client.exists(path, false, (rc, p, context, stat) -> response.complete(rc, stat), null);
        return response;
    }

    /** Reads the names of a node's children, and the size of the node's data. Drops them if they exceed the budget. */
    static AsyncResponse<Znode.Children> children(ZooKeeper client, String path, ReadBudget budget) {
        AsyncResponse<Znode.Children> response = new AsyncResponse<>();
        HeliographClientLimits.getChildren(
                client,
                path,
                name -> budget.take((long) ReadBudget.ENTRY_BYTES + path.length() + name.length()),
                (int rc, String p, Object context, @Nullable List<String> names, @Nullable Stat stat) ->
                        response.complete(
                                rc,
                                names == null || stat == null
                                        ? null
                                        : new Znode.Children(names, stat.getDataLength())));
        return response;
    }

    /** Creates a node without data. */
    static AsyncResponse<String> create(ZooKeeper client, String path, List<ACL> acl) {
        AsyncResponse<String> response = new AsyncResponse<>();
        client.create(
                path,
                null,
                acl,
                CreateMode.PERSISTENT,
                (int rc, String p, Object context, @Nullable String name) -> response.complete(rc, name),
                null);
        return response;
    }

    /** Adds a persistent recursive watch on the path. */
    static AsyncResponse<Void> watch(ZooKeeper client, String path) {
        AsyncResponse<Void> response = new AsyncResponse<>();
        client.addWatch(path, AddWatchMode.PERSISTENT_RECURSIVE, (rc, p, context) -> response.complete(rc, null), null);
        return response;
    }

    /** Makes the connected server catch up with the leader before it processes later requests. */
    static AsyncResponse<Void> sync(ZooKeeper client, String path) {
        AsyncResponse<Void> response = new AsyncResponse<>();
        client.sync(path, (rc, p, context) -> response.complete(rc, null), null);
        return response;
    }

    /** Sends a transaction. If it fails, the value is the path of the operation that caused the failure. */
    static AsyncResponse<String> multi(ZooKeeper client, List<Op> operations) {
        AsyncResponse<String> response = new AsyncResponse<>();
        client.multi(
                operations,
                (int rc, String p, Object context, @Nullable List<OpResult> results) ->
                        response.complete(rc, rc == 0 || results == null ? null : failed(operations, results)),
                null);
        return response;
    }

    /** In the response to a failed transaction, operations before the failed one have the code OK. */
    private static @Nullable String failed(List<Op> operations, List<OpResult> results) {
        for (int i = 0; i < Math.min(operations.size(), results.size()); i++) {
            if (results.get(i) instanceof OpResult.ErrorResult error && error.getErr() != Code.OK.intValue()) {
                return operations.get(i).getPath();
            }
        }
        return null;
    }

    /** Waits for the response; {@link Code#OPERATIONTIMEOUT} if there is none before the deadline. */
    Code code(Deadline deadline) {
        return result(deadline).code();
    }

    /** Waits for the response; returns null after most errors. */
    @Nullable
    T value(Deadline deadline) {
        return result(deadline).value();
    }

    private void complete(int rc, @Nullable T value) {
        Code code = Code.get(rc);
        future.complete(new Result<>(code == null ? Code.SYSTEMERROR : code, value));
    }

    private Result<T> result(Deadline deadline) {
        try {
            return future.get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException e) {
            return new Result<>(Code.OPERATIONTIMEOUT, null);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Result<>(Code.OPERATIONTIMEOUT, null);
        }
    }
}

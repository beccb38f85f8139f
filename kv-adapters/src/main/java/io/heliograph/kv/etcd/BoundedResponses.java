package io.heliograph.kv.etcd;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.heliograph.kv.ReadBudget;
import java.io.IOException;
import java.io.InputStream;

/**
 * etcd's methods, with a limit for the number of messages in a response. gRPC limits only the bytes, and an empty
 * message of two bytes needs about seventy in memory.
 */
final class BoundedResponses {

    /** The cause of the status with which a response is refused. */
    static final class TooLargeException extends Exception {
        TooLargeException() {
            super("the response exceeds the read limit");
        }
    }

    /** The response to a nested transaction has five levels. */
    private static final int MAX_DEPTH = 16;

    static final MethodDescriptor<TxnRequest, TxnResponse> TXN =
            bounded(KVGrpc.getTxnMethod(), TxnResponse.getDescriptor(), TxnResponse.parser());
    static final MethodDescriptor<WatchRequest, WatchResponse> WATCH =
            bounded(WatchGrpc.getWatchMethod(), WatchResponse.getDescriptor(), WatchResponse.parser());
    static final MethodDescriptor<AuthenticateRequest, AuthenticateResponse> AUTHENTICATE = bounded(
            AuthGrpc.getAuthenticateMethod(), AuthenticateResponse.getDescriptor(), AuthenticateResponse.parser());

    private BoundedResponses() {}

    private static <Q, R extends Message> MethodDescriptor<Q, R> bounded(
            MethodDescriptor<Q, R> method, Descriptor type, Parser<R> parser) {
        MethodDescriptor.Marshaller<R> responses = new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(R response) {
                return method.streamResponse(response);
            }

            @Override
            public R parse(InputStream stream) {
                try {
                    byte[] bytes = stream.readAllBytes();
                    count(CodedInputStream.newInstance(bytes), type, new ReadBudget(), 0);
                    return DiscardUnknownFieldsParser.wrap(parser).parseFrom(bytes);
                } catch (IOException e) {
                    throw Status.INTERNAL.withCause(e).asRuntimeException();
                }
            }
        };
        return method.toBuilder(method.getRequestMarshaller(), responses).build();
    }

    /** Counts a message and the messages in it, without creating any. */
    private static void count(CodedInputStream in, Descriptor type, ReadBudget budget, int depth) throws IOException {
        if (depth > MAX_DEPTH || !budget.take(ReadBudget.ENTRY_BYTES)) {
            throw Status.RESOURCE_EXHAUSTED.withCause(new TooLargeException()).asRuntimeException();
        }
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field != null
                    && field.getType() == FieldDescriptor.Type.MESSAGE
                    && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
                int outerLimit = in.pushLimit(in.readRawVarint32());
                count(in, field.getMessageType(), budget, depth + 1);
                in.popLimit(outerLimit);
            } else {
                in.skipField(tag);
            }
        }
    }
}

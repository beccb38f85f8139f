package io.heliograph.core.group;

import com.google.protobuf.Message;
import io.heliograph.format.RecordCodec;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;

/**
 * The name and the two messages of a {@link GroupQuery}, as {@code queries.proto} lists them. Declare it as a constant,
 * with {@code new QueryFormat<>(...) {}}: the anonymous class keeps the generic arguments.
 *
 * @param <Q> request type
 * @param <A> response type
 */
public abstract class QueryFormat<Q, A> {

    final String name;
    final Message requestMessage;
    final Message responseMessage;
    final RecordCodec<Q> requests;
    final RecordCodec<A> responses;

    /**
     * @param name the same in all versions
     * @param request the default instance of the generated class, as is the response
     * @throws IllegalStateException if a type does not match its message
     */
    protected QueryFormat(String name, Message request, Message response) {
        Type[] types = ((ParameterizedType) getClass().getGenericSuperclass()).getActualTypeArguments();
        this.name = name;
        this.requestMessage = request;
        this.responseMessage = response;
        this.requests = RecordCodec.lenient(types[0], request);
        this.responses = RecordCodec.lenient(types[1], response);
    }
}

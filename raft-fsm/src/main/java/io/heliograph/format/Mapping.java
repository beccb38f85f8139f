package io.heliograph.format;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.function.UnaryOperator;

/** Encodes and decodes one value of a field. */
sealed interface Mapping permits Mapping.Scalar, MessageMapping {

    void write(Object value, FieldDescriptor field, WireWriter out);

    /**
     * @param parsed as {@link com.google.protobuf.Message#getField} returns it
     * @throws FormatException if the value is unknown or invalid
     */
    Object fromProto(Object parsed);

    /** For numbers, booleans, strings and enums. */
    record Scalar(UnaryOperator<Object> encoder, UnaryOperator<Object> decoder) implements Mapping {

        static final Scalar UNCHANGED = new Scalar(UnaryOperator.identity(), UnaryOperator.identity());

        @Override
        public void write(Object value, FieldDescriptor field, WireWriter out) {
            Object encoded = encoder.apply(value);
            if (field.isRepeated() || Mappings.isOptional(field) || !encoded.equals(field.getDefaultValue())) {
                out.writeScalar(field.getNumber(), encoded);
            }
        }

        @Override
        public Object fromProto(Object parsed) {
            return decoder.apply(parsed);
        }
    }
}

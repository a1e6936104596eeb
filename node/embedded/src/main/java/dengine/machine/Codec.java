package dengine.machine;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/// Converts commands to bytes and back. The bytes stay in the log, so later releases of the
/// application must still decode them. A codec is used by several threads at once.
///
/// ```java
/// Codec.json(Order.class);                          // records
/// Codec.of(Order::toByteArray, Order::parseFrom);   // protobuf
/// Codec.of(mapper::writeValueAsBytes, bytes -> mapper.readValue(bytes, Order.class)); // Jackson
/// ```
///
/// @param <T> the type of commands
public interface Codec<T> {

  /// Encodes a command. If this fails, the command is rejected before it reaches the log.
  byte[] encode(T value) throws IOException;

  /// Decodes a command. A node that cannot decode a committed command stops, because skipping it
  /// would make its state differ from the others'.
  T decode(byte[] bytes) throws IOException;

  /// Commands that are bytes already.
  static Codec<byte[]> bytes() {
    return of(value -> value, bytes -> bytes);
  }

  /// Strings, as UTF-8. A string with an unpaired surrogate is rejected.
  static Codec<String> string() {
    return of(
        text -> {
          ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
          byte[] bytes = new byte[encoded.remaining()];
          encoded.get(bytes);
          return bytes;
        },
        bytes -> StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
  }

  /// A record, or a sealed interface of records, as JSON: `{"Deposit":{"amount":5}}`. Components
  /// may be primitives, strings, enums, arrays, collections, and other such types.
  ///
  /// The simple names of the records and of their components are part of the format. A component
  /// that the bytes lack is null or 0; one that the record lacks is an error. On the module path,
  /// open the package of the records to `com.google.gson`.
  static <T> Codec<T> json(Class<T> type) {
    Codec<String> text = string();
    JsonFormat<T> json = new JsonFormat<>(type);
    return of(value -> text.encode(json.format(value)), bytes -> json.parse(text.decode(bytes)));
  }

  /// A codec made of two functions.
  static <T> Codec<T> of(Encoder<T> encoder, Decoder<T> decoder) {
    return new Codec<>() {
      @Override
      public byte[] encode(T value) throws IOException {
        return encoder.encode(value);
      }

      @Override
      public T decode(byte[] bytes) throws IOException {
        return decoder.decode(bytes);
      }
    };
  }

  /// The encoding half of a codec.
  @FunctionalInterface
  interface Encoder<T> {
    /// See [Codec#encode].
    byte[] encode(T value) throws IOException;
  }

  /// The decoding half of a codec.
  @FunctionalInterface
  interface Decoder<T> {
    /// See [Codec#decode].
    T decode(byte[] bytes) throws IOException;
  }
}

package dengine.etcd.json;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.util.JsonFormat;
import dengine.etcd.json.JsonRoutes.Route;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Prints responses as JSON, with one copy of their content: a large range must not need several
/// times its size.
final class JsonResponses {

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  private JsonResponses() {}

  /// The body for an encoded response; of a stream, its line. Any thread.
  static ByteBuf print(Route route, byte[] response) {
    Pieces pieces = new Pieces();
    try (Writer text = new BufferedWriter(new OutputStreamWriter(pieces, StandardCharsets.UTF_8))) {
      CodedInputStream input = UnsafeByteOperations.unsafeWrap(response).newCodedInput();
      input.enableAliasing(true);
      text.write(route.isStream() ? "{\"result\":" : "");
      PRINTER.appendTo(route.response().getParserForType().parseFrom(input), text);
      text.write(route.isStream() ? "}\n" : "");
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible); // our own message, into memory
    }
    return Unpooled.wrappedBuffer(pieces.all.toArray(byte[][]::new));
  }

  /// Keeps what the writer has buffered as it comes, where one array would grow by copying.
  private static final class Pieces extends OutputStream {
    private final List<byte[]> all = new ArrayList<>();

    @Override
    public void write(int single) {
      all.add(new byte[] {(byte) single});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      all.add(Arrays.copyOfRange(bytes, offset, offset + length));
    }
  }
}

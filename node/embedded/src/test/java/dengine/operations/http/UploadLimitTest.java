package dengine.operations.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

final class UploadLimitTest {

  private final Semaphore budget = new Semaphore(150_000);

  @Test
  void largeBodiesAreRejectedUntilThereIsRoom() {
    EmbeddedChannel first = begin("Content-Length: 100000");

    assertThat(finish(begin("Content-Length: 100000"))).startsWith("HTTP/1.1 413");
    assertThat(finish(sendChunks(1))).isEmpty();
    assertThat(finish(sendChunks(20))).startsWith("HTTP/1.1 413");
    assertThat(finish(begin("Content-Length: 50000"))).isEmpty();
    assertThat(finish(begin("Content-Length: 100"))).isEmpty();
    assertThat(finish(first)).isEmpty();
    assertThat(finish(begin("Content-Length: 100000"))).isEmpty();
  }

  private EmbeddedChannel sendChunks(int count) {
    EmbeddedChannel channel = begin("Transfer-Encoding: chunked");
    String chunk = "1000\r\n" + "x".repeat(0x1000) + "\r\n";
    channel.writeInbound(Unpooled.copiedBuffer(chunk.repeat(count), StandardCharsets.UTF_8));
    return channel;
  }

  private EmbeddedChannel begin(String header) {
    EmbeddedChannel channel =
        new EmbeddedChannel(
            new HttpServerCodec(),
            new UploadLimit(budget),
            new HttpObjectAggregator(HttpPost.MAX_BODY_BYTES));
    channel.writeInbound(
        Unpooled.copiedBuffer("POST / HTTP/1.1\r\n" + header + "\r\n\r\n", StandardCharsets.UTF_8));
    return channel;
  }

  /// Closes the connection, and returns what the server had sent.
  private static String finish(EmbeddedChannel channel) {
    String sent =
        channel.outboundMessages().peek() instanceof ByteBuf response
            ? response.toString(StandardCharsets.UTF_8)
            : "";
    var unused = channel.pipeline().close();
    channel.releaseOutbound();
    return sent;
  }
}

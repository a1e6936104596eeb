package dengine.operations.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;

/// Sends a response in parts, and then closes its connection. It asks for the next part only once
/// the last one is written, so a slow reader costs no memory. Used by one thread, which it blocks.
///
/// @param loop runs a task on the connection's thread, or returns false if the port is closed
record HttpStream(ChannelHandlerContext context, Predicate<Runnable> loop) {

  void send(HttpResponse head, HttpReply reply, boolean bodiless) {
    HttpUtil.setKeepAlive(head, false);
    HttpUtil.setTransferEncodingChunked(head, true);
    try (HttpReply.Rest rest = Objects.requireNonNull(reply.rest())) {
      boolean open = write(head);
      for (String part = reply.body(); open && !bodiless && part != null; ) {
        byte[] bytes = part.getBytes(StandardCharsets.UTF_8);
        open = write(new DefaultHttpContent(Unpooled.wrappedBuffer(bytes)));
        part = open ? rest.next() : null;
      }
      var unused = open && write(LastHttpContent.EMPTY_LAST_CONTENT);
    } finally {
      var unused = loop.test(this::close);
    }
  }

  private void close() {
    var unused = context.close();
  }

  private boolean write(HttpObject part) {
    CompletableFuture<Boolean> written = new CompletableFuture<>();
    Runnable task =
        () -> {
          var unused =
              context.writeAndFlush(part).addListener(done -> written.complete(done.isSuccess()));
        };
    try {
      return loop.test(task) && written.get();
    } catch (InterruptedException | ExecutionException portClosed) {
      return false;
    }
  }
}

package dengine.client.watch;

import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A gRPC channel shared by the watches on one server. Opened for the first of them, closed with
/// the last.
///
/// Owned by the client's event loop.
final class SharedChannel {

  /// A watch that waits for the channel.
  ///
  /// @param opened called with the channel
  /// @param failed called with the reason if there is none
  record Waiter(Consumer<ManagedChannel> opened, Consumer<String> failed) {}

  /// Most watches on one channel. HTTP/2 bounds the streams of a connection; those beyond the
  /// server's limit would wait without an error.
  private static final int MAX_USERS = 1000;

  final String address;
  private final List<Waiter> waiting = new ArrayList<>();
  private @Nullable ManagedChannel channel;
  private int users;
  private boolean closed;

  SharedChannel(String address) {
    this.address = address;
  }

  boolean hasCapacity() {
    return users < MAX_USERS;
  }

  /// Adds a watch.
  void join(Waiter user) {
    users++;
    ManagedChannel current = channel;
    if (current != null) {
      user.opened.accept(current);
    } else {
      waiting.add(user);
    }
  }

  /// Removes a watch, and closes the channel after the last one.
  ///
  /// @return whether it was the last one
  boolean leave() {
    users--;
    if (users == 0) {
      close();
    }
    return users == 0;
  }

  void dialled(ManagedChannel made) {
    if (closed) {
      made.shutdownNow();
      return;
    }
    channel = made;
    take().forEach(user -> user.opened.accept(made));
  }

  void failed(String why) {
    take().forEach(user -> user.failed.accept(why));
  }

  private List<Waiter> take() {
    List<Waiter> taken = List.copyOf(waiting);
    waiting.clear();
    return taken;
  }

  private void close() {
    closed = true;
    waiting.clear();
    ManagedChannel current = channel;
    if (current != null) {
      current.shutdownNow();
    }
  }
}

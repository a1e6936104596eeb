package dengine.grpc.peer;

import dengine.engine.spi.Transport.Receiver;
import dengine.fixtures.interleaving.ModelEventLoop;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A network for the model checker: one event loop, and connections that record packets, to peers
/// that accept at once. Plain fields on purpose: they are correct only if the event loop alone uses
/// them, or a thread that has waited for it.
final class ModelNetwork implements Connection.Factory, Receiver, PeerLinks.Factory {

  final ModelThreads threads = new ModelThreads();
  final ModelEventLoop loop = new ModelEventLoop(threads);

  /// Address of the last connection.
  String target = "";

  /// Connections opened and not closed.
  int open;

  /// Number of reported losses.
  int losses;

  /// Whether connections take packets.
  boolean writable = true;

  /// Sent messages, as the other end decodes them.
  final List<Message> sent = new ArrayList<>();

  private ModelConnection last;
  private final TransportOptions options;
  private final PeerLog log = new PeerLog(new SilentLogger());

  ModelNetwork(TransportOptions options) {
    this.options = options;
  }

  /// The connection takes packets again. Returns when it has taken those that waited.
  void read() {
    writable = true;
    loop.execute(() -> last.owner.ready(last));
    threads.await();
  }

  /// The connection breaks.
  void fail() {
    loop.execute(() -> last.owner.lost(last, "it broke"));
  }

  @Override
  public PeerLink create(int id, Supplier<@Nullable String> address, Receiver receiver) {
    return new PeerLink(id, address, () -> null, options, loop, this, receiver, log);
  }

  @Override
  public Connection create(String address, int failures, Connection.Owner owner) {
    target = address;
    last = new ModelConnection(owner);
    return last;
  }

  @Override
  public void received(int from, Message message) {
    throw new AssertionError("a message on an outgoing link");
  }

  @Override
  public void unreachable(int peer) {
    losses++;
  }

  /// One end of a connection.
  final class ModelConnection implements Connection {
    private final Owner owner;
    private boolean closed;

    ModelConnection(Owner owner) {
      this.owner = owner;
    }

    @Override
    public void open(int attempt) {
      open++;
      loop.execute(() -> owner.ready(this));
    }

    @Override
    public boolean canSend() {
      return writable && !closed;
    }

    @Override
    public void send(Packet packet) {
      try {
        sent.addAll(PeerCodec.decode(packet.toArray()));
      } catch (MalformedPacketException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public boolean maySendAtOnce() {
      return true;
    }

    @Override
    public boolean sendAtOnce(Packet packet) {
      send(packet);
      return true;
    }

    @Override
    public void checkAlive() {}

    @Override
    public void close() {
      if (closed) {
        throw new AssertionError("closed twice");
      }
      closed = true;
      open--;
    }

    @Override
    public boolean awaitClosed(long millis) {
      return closed;
    }
  }
}

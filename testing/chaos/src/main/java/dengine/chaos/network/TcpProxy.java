package dengine.chaos.network;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// A TCP proxy between one client and one server on loopback. Its [LinkMode] decides which bytes
/// pass and when.
///
/// For any number of threads. Each connection costs four virtual threads.
public final class TcpProxy implements AutoCloseable {

  private static final int BACKLOG = 64;
  private static final int CONNECT_MILLIS = 1000;

  private final InetSocketAddress target;
  private final ServerSocket listener;
  private final Gate gate = new Gate();
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
  private final AtomicLong accepted = new AtomicLong();
  private final AtomicLong reset = new AtomicLong();
  private final AtomicLong forwardBytes = new AtomicLong();
  private final AtomicLong backwardBytes = new AtomicLong();

  /// What a proxy has done so far.
  ///
  /// @param accepted connections accepted
  /// @param reset connections reset by [#cut] or [LinkMode.Refuse]
  /// @param forwardBytes bytes passed on to the server
  /// @param backwardBytes bytes passed on to the client
  public record Counters(long accepted, long reset, long forwardBytes, long backwardBytes) {}

  private TcpProxy(InetSocketAddress target, ServerSocket listener) {
    this.target = target;
    this.listener = listener;
  }

  /// Starts a proxy on a free port of the loopback address.
  ///
  /// @param target the server; it need not listen yet
  public static TcpProxy to(InetSocketAddress target) throws IOException {
    return between(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), target);
  }

  /// Starts a proxy at a given address.
  ///
  /// @param at the address to listen at; port 0 takes a free one
  /// @param target the server; it need not listen yet
  public static TcpProxy between(InetSocketAddress at, InetSocketAddress target)
      throws IOException {
    ServerSocket listener = new ServerSocket(at.getPort(), BACKLOG, at.getAddress());
    TcpProxy proxy = new TcpProxy(target, listener);
    Thread.ofVirtual().name("proxy-" + listener.getLocalPort()).start(proxy::accept);
    return proxy;
  }

  /// Where clients connect instead of to the server, `host:port`.
  public String address() {
    return listener.getInetAddress().getHostAddress() + ":" + listener.getLocalPort();
  }

  /// Changes the mode of all connections, present and future. [LinkMode.Refuse] also resets the
  /// present ones.
  public void mode(LinkMode mode) {
    gate.set(mode);
    if (mode instanceof LinkMode.Refuse) {
      cut();
    }
  }

  /// The present mode.
  public LinkMode mode() {
    return gate.mode();
  }

  /// Resets all connections. Bytes that were held back are lost.
  public void cut() {
    for (Connection connection : connections) {
      reset.incrementAndGet();
      connection.reset();
    }
  }

  /// Closes the direction to the server of all connections; the other one stays open.
  public void halfClose() {
    connections.forEach(Connection::halfClose);
  }

  /// What went through so far.
  public Counters counters() {
    return new Counters(accepted.get(), reset.get(), forwardBytes.get(), backwardBytes.get());
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new IllegalStateException("cannot release port " + listener.getLocalPort(), e);
    }
    cut();
    gate.open();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        accepted.incrementAndGet();
        Thread.startVirtualThread(() -> connect(client));
      } catch (IOException e) {
        // Either the listener was closed, which ends the loop, or the client has gone already.
      }
    }
  }

  private void connect(Socket client) {
    Socket server = new Socket();
    Connection connection = new Connection(client, server);
    // Registered before it connects: a cut must reach a connection that the server has just
    // accepted.
    connections.add(connection);
    try {
      if (listener.isClosed() || gate.mode() instanceof LinkMode.Refuse) {
        reset.incrementAndGet();
        connection.reset();
        return;
      }
      server.connect(target, CONNECT_MILLIS);
      server.setTcpNoDelay(true);
      client.setTcpNoDelay(true);
      connection.run();
    } catch (IOException e) {
      // The server does not listen. The client sees a reset, as without the proxy.
      connection.reset();
    } finally {
      connections.remove(connection);
    }
  }

  /// Holds bytes back while the mode says so. For any number of threads.
  private static final class Gate {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private volatile LinkMode mode = new LinkMode.Pass();
    private boolean open;

    LinkMode mode() {
      return mode;
    }

    void set(LinkMode next) {
      lock.lock();
      try {
        mode = next;
        changed.signalAll();
      } finally {
        lock.unlock();
      }
    }

    /// Lets everything pass for good, whatever the mode.
    void open() {
      lock.lock();
      try {
        open = true;
        changed.signalAll();
      } finally {
        lock.unlock();
      }
    }

    /// Waits until bytes of this direction may pass.
    void pass(boolean forward) throws InterruptedException {
      if (!mode.holds(forward)) {
        return;
      }
      lock.lock();
      try {
        while (mode.holds(forward) && !open) {
          changed.await();
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /// One proxied connection. Each direction has a reader, which notes when a chunk arrived, and a
  /// writer, which passes it on when it is due.
  private final class Connection {
    private static final int CHUNK_BYTES = 32 << 10;

    /// Chunks under way in one direction. A full queue stops the reader and, through TCP's flow
    /// control, the sender.
    private static final int MAX_CHUNKS = 64;

    private final Socket client;
    private final Socket server;

    /// Bytes that arrived at a moment. No bytes mean that the sender has closed its direction.
    @SuppressWarnings("ArrayRecordComponent")
    private record Chunk(long arrived, byte[] bytes) {}

    Connection(Socket client, Socket server) {
      this.client = client;
      this.server = server;
    }

    /// Forwards bytes until both directions have ended.
    void run() {
      Thread backward =
          Thread.startVirtualThread(() -> forward(server, client, false, backwardBytes));
      forward(client, server, true, forwardBytes);
      join(backward);
      close(client);
      close(server);
    }

    void reset() {
      reset(client);
      reset(server);
    }

    /// Closes with a TCP reset instead of an orderly end.
    private static void reset(Socket socket) {
      try {
        socket.setSoLinger(true, 0);
      } catch (IOException e) {
        // Closed already.
      }
      close(socket);
    }

    void halfClose() {
      shutdownOutput(server);
    }

    private void forward(Socket from, Socket to, boolean forward, AtomicLong bytes) {
      BlockingQueue<Chunk> chunks = new ArrayBlockingQueue<>(MAX_CHUNKS);
      Thread reader = Thread.startVirtualThread(() -> read(from, chunks));
      try {
        OutputStream out = to.getOutputStream();
        for (Chunk chunk = chunks.take(); chunk.bytes().length > 0; chunk = chunks.take()) {
          long due = chunk.arrived() + gate.mode().delay().toNanos();
          TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
          gate.pass(forward);
          bytes.addAndGet(chunk.bytes().length);
          out.write(chunk.bytes());
        }
        gate.pass(forward);
        shutdownOutput(to);
      } catch (IOException | InterruptedException e) {
        // The receiver has gone. The sender must notice, and the reader must not wait for room.
        reset(from);
        reader.interrupt();
      }
      join(reader);
    }

    private static void read(Socket from, BlockingQueue<Chunk> chunks) {
      byte[] buffer = new byte[CHUNK_BYTES];
      try {
        InputStream in = from.getInputStream();
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
          chunks.put(new Chunk(System.nanoTime(), Arrays.copyOf(buffer, count)));
        }
        chunks.put(new Chunk(System.nanoTime(), new byte[0]));
      } catch (IOException e) {
        end(chunks);
      } catch (InterruptedException e) {
        // The writer has given up and takes no more chunks.
      }
    }

    private static void end(BlockingQueue<Chunk> chunks) {
      try {
        chunks.put(new Chunk(System.nanoTime(), new byte[0]));
      } catch (InterruptedException e) {
        // The writer has given up and takes no more chunks.
      }
    }

    private static void shutdownOutput(Socket socket) {
      try {
        socket.shutdownOutput();
      } catch (IOException e) {
        // Closed already, which says more than a half-close.
      }
    }

    private static void join(Thread thread) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private static void close(Socket socket) {
      try {
        socket.close();
      } catch (IOException e) {
        // The file descriptor is released all the same.
      }
    }
  }
}

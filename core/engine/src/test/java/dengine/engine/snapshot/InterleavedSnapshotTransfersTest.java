package dengine.engine.snapshot;

import dengine.engine.MemorySnapshots;
import dengine.engine.ModelledExecution;
import dengine.engine.SnapshotOptions;
import dengine.engine.event.EventQueue;
import dengine.engine.spi.Transport;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.raft.Effect;
import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.util.concurrent.CompletableFuture;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker interleaves the event loop, which starts a transfer, and the network, which
/// delivers its chunks, with the worker that writes them.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedSnapshotTransfersTest {

  private static final int INVOCATIONS = ModelThreads.invocations(150);

  /// Writes a first log line outside the checker: the logger's initialisation has loops that the
  /// checker mistakes for endless ones.
  @BeforeAll
  static void writeOneLine() {
    System.getLogger(SnapshotReceiver.class.getName())
        .log(System.Logger.Level.INFO, () -> "event=%s number=%d".formatted("first-line", 1));
  }

  @Test
  void chunksFromTheNetworkAreWrittenWithoutAnotherCall() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Bench bench = new Bench();
          ModelThreads.run(bench.carrier, bench.transfers::start, bench::fetch);
          bench.mustHaveFetched();
        });
  }

  /// A node that receives two bytes, in two chunks, from a network that responds on a thread of its
  /// own.
  private static final class Bench implements Transport, EventQueue {
    private static final SnapshotPoint POINT =
        new SnapshotPoint(new Position(9, 1), 0, Membership.of(1), 0);

    private final ModelThreads carrier = new ModelThreads();
    private final MemorySnapshots store = new MemorySnapshots();
    private final SnapshotTransfers transfers;
    private volatile int fetched;
    private volatile boolean wrong;

    Bench() {
      ModelledExecution threads = new ModelledExecution(carrier);
      SnapshotOptions options = SnapshotOptions.DEFAULT.withTransfer(0, 1, 2);
      SnapshotContext node =
          new SnapshotContext(
              1,
              store,
              unused -> {},
              options,
              threads,
              this,
              new SnapshotCounters(),
              new UnreadableSnapshots(1, store));
      this.transfers =
          new SnapshotTransfers(
              "transfer",
              threads,
              threads,
              new SnapshotSender(node, this, () -> 0, CompletableFuture::new),
              new SnapshotReceiver(node, this));
      ModelThreads.share(this, transfers);
    }

    void fetch() {
      int fingerprint = java.util.Arrays.hashCode(new byte[2]);
      transfers.fetch(
          new Effect.FetchSnapshot(2, new Message.OfferSnapshot(1, 1, POINT, 2, fingerprint)));
    }

    @Override
    public void send(int to, Message message) {
      if (message instanceof Message.Transfer.Ask ask) {
        carrier.execute(
            () ->
                transfers.received(
                    2,
                    new Message.Transfer.Piece(
                        1, ask.position(), ask.fingerprint(), ask.offset(), new byte[1])));
      }
    }

    @Override
    public void post(Event event, boolean inline) {
      switch (event) {
        case Event.SnapshotFetched(SnapshotPoint point) -> {
          wrong |= fetched > 0 || !point.equals(POINT);
          fetched = 1;
        }
        default -> wrong = true;
      }
    }

    void mustHaveFetched() {
      if (wrong || fetched != 1 || store.open.get() != 0 || !transfers.inProgress().isEmpty()) {
        throw new AssertionError("fetched " + fetched + ", nothing else: " + !wrong);
      }
    }

    @Override
    public void postAndComplete(Event event, Runnable completions) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void start(Receiver receiver) {}

    @Override
    public void close() {}
  }
}

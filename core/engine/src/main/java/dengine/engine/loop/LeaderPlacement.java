package dengine.engine.loop;

import dengine.engine.event.LeadershipTransfer;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.Placement;
import dengine.raft.Event;
import dengine.raft.Raft;
import dengine.raft.Raft.PeerProgress;
import java.lang.System.Logger;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// Decides when a leader transfers leadership automatically: to a voter with a higher rank, or
/// because its own state machine hangs. Elections are not involved, so it affects neither safety
/// nor failover. Owned by the event loop, unless a method says otherwise.
///
/// Transfers by rank only go upward, so they cannot loop. A preferred node that keeps losing the
/// leadership gets it back less and less often.
public final class LeaderPlacement {
  private static final Logger LOG = System.getLogger(LeaderPlacement.class.getName());
  private static final long SECOND = 1_000_000_000;

  /// A peer must be ready for this many ticks in a row before it takes over from a willing leader.
  private static final int STEADY_TICKS = 3;

  private static final int STALLED_TICKS = 2;

  /// Earlier offers are forgotten once the peer, or one of at least its rank, has led
  /// for this many ticks.
  private static final int PROVEN_TICKS = 60;

  private static final long MAX_BACKOFF = 300 * SECOND;
  private static final long MAX_URGENT_BACKOFF = 15 * SECOND;
  private static final long URGENT_RETRY = SECOND / 50;

  /// The last time that a peer was offered the leadership, and the wait until the next offer.
  private record Offer(long time, long backoff) {}

  private final int self;
  private final Raft raft;
  private final EventLoop loop;
  private final Successors successors;
  private final Placement placement;
  private final Map<Integer, Offer> offers = new HashMap<>();
  private Map<Integer, Integer> readyTicks = Map.of();
  private CompletableFuture<Void> transfer = CompletableFuture.allOf();
  private long nextUrgentAttempt = Long.MIN_VALUE;
  private long lastApplied;
  private int stalledTicks;
  private long term;
  private long ticksInTerm;
  private volatile boolean drained;
  private volatile boolean persistent;
  private volatile boolean onDisk;

  LeaderPlacement(int self, Raft raft, EventLoop loop, Successors successors, Placement placement) {
    this.self = self;
    this.raft = raft;
    this.loop = loop;
    this.successors = successors;
    this.placement = placement;
  }

  /// Continues a drain from before a restart. Called before the first turn.
  public void resumeDrain() {
    drained = true;
    persistent = true;
    onDisk = true;
    LOG.log(
        Logger.Level.WARNING,
        "node=%d event=still-drained detail=\"not ready until you run 'dengine drain %d --end'\""
            .formatted(self, self));
  }

  /// Any thread.
  public boolean isDrained() {
    return drained;
  }

  /// Whether this node might be drained after a restart. Any thread.
  public synchronized boolean isPersistent() {
    return persistent || onDisk;
  }

  /// Starts or ends a drain. The future completes once that is stored. Any thread.
  public CompletableFuture<Void> drain(boolean out, boolean persist) {
    CompletableFuture<Void> stored = new CompletableFuture<>();
    boolean changes = drained != out;
    synchronized (this) {
      drained = out;
      persistent = out && (persist || persistent);
    }
    loop.run(
        () -> {
          if (changes) {
            offers.clear();
            LOG.log(Logger.Level.INFO, "node=%d event=drain drained=%b".formatted(self, out));
          }
          loop.components()
              .writer()
              .changeMeta(
                  meta -> {
                    storeDrain(meta);
                    stored.complete(null);
                  });
        });
    return stored;
  }

  /// Stores the latest of concurrent requests. Runs on the log writer's thread.
  private void storeDrain(MetaStore meta) {
    boolean wanted;
    synchronized (this) {
      wanted = persistent;
      if (wanted == onDisk) {
        return;
      }
      onDisk = true; // until it is known not to be
    }
    meta.setDrained(wanted);
    onDisk = wanted;
  }

  /// Called once a second, before [Successors#tick].
  void tick(long now) {
    ticksInTerm = raft.hardState().term() == term ? ticksInTerm + 1 : 0;
    term = raft.hardState().term();
    int leader = loop.leadership().role().leader();
    if (ticksInTerm >= PROVEN_TICKS && leader != 0 && leader != self) {
      offers.keySet().removeIf(peer -> successors.rank(peer) <= successors.rank(leader));
    }
    offers.values().removeIf(offer -> now - offer.time > 3 * MAX_BACKOFF);
    Map<Integer, Integer> ready = new HashMap<>();
    for (PeerProgress peer : successors.responsive()) {
      if (successors.isReady(peer)) {
        ready.put(peer.id(), Math.min(STEADY_TICKS, readyTicks.getOrDefault(peer.id(), 0) + 1));
      }
    }
    readyTicks = ready;
    handOverIfStalled();
    offer(peer -> ready.getOrDefault(peer.id(), 0) == STEADY_TICKS, MAX_BACKOFF, now);
  }

  /// A node that should not lead at all does not wait for a peer to prove itself.
  void endTurn(long now) {
    if (rank() <= 0 && now >= nextUrgentAttempt) {
      nextUrgentAttempt = now + URGENT_RETRY;
      offer(successors::isReady, MAX_URGENT_BACKOFF, now);
    }
  }

  /// A peer is drained or stopping, so losing the leadership was not its fault.
  void declined(int peer) {
    offers.remove(peer);
  }

  private int rank() {
    return drained ? Successors.DRAINED : placement.priority();
  }

  private void offer(Predicate<PeerProgress> suits, long maxBackoff, long now) {
    if (!transfer.isDone() || !raft.leadsAndHasCaughtUp() || raft.membership().isJoint()) {
      return;
    }
    Predicate<PeerProgress> isDue =
        peer -> {
          Offer last = offers.get(peer.id());
          return last == null || now - last.time >= Math.min(last.backoff, maxBackoff);
        };
    successors
        .best(suits.and(isDue).and(peer -> successors.rank(peer.id()) > rank()))
        .ifPresent(
            peer -> {
              Offer last = offers.get(peer.id());
              long backoff = last == null ? 2 * SECOND : Math.min(MAX_BACKOFF, 3 * last.backoff);
              offers.put(peer.id(), new Offer(now, backoff));
              String reason = drained ? "drained" : "priority";
              handOver(peer, Logger.Level.INFO, "leader-placement reason=" + reason);
            });
  }

  /// The successor must have applied more than this node. So a command that is slow on every node
  /// does not make leadership bounce between nodes.
  private void handOverIfStalled() {
    long applied = loop.components().applier().applied();
    Optional<PeerProgress> ahead = successors.best(peer -> successors.applied(peer) > applied);
    stalledTicks = applied == lastApplied && ahead.isPresent() ? stalledTicks + 1 : 0;
    lastApplied = applied;
    if (stalledTicks >= STALLED_TICKS) {
      stalledTicks = 0;
      handOver(ahead.orElseThrow(), Logger.Level.WARNING, "apply-stalled applied=" + applied);
    }
  }

  private void handOver(PeerProgress to, Logger.Level level, String event) {
    LOG.log(level, "node=%d event=%s successor=%d".formatted(self, event, to.id()));
    transfer = new CompletableFuture<>();
    loop.post(new Event.TransferAsked(new LeadershipTransfer(transfer), to.id()), false);
  }
}

package dengine.engine.identity;

import dengine.raft.Position;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Decides from the credentials of other nodes whether this node runs on the wrong disk: an older
/// copy (rule I6), or an empty one in place of its volume (rule I8). Thread-safe.
///
/// Such a node has forgotten entries that it acknowledged, so its vote could elect a leader that
/// lacks them. Its peers remember how far they have seen its disk, in a [Mark]. But credentials may
/// come from a stray copy of a node or of a whole cluster, which must not stop this one. So no rule
/// relies on a mark alone. With respect to each peer, the disk is in one of these states:
///
/// 1. *Trusted:* the peer has no mark ahead of the disk, or its mark may describe a copy.
/// 2. *In doubt:* its mark is ahead. The node neither votes nor leads until it reaches the mark.
///    The doubt lapses unless the peer shows in time that their logs agree.
/// 3. *Outdated:* the logs agree, and the node has found no leader in time. It must stop.
/// 4. *Forked:* their committed entries differ, so the peer's marks are ignored.
///
/// For example, node 2 acknowledges index 900, and is restored from a copy that ends at 500. Node 1
/// presents its mark of 900, so node 2 does not vote for node 3, whose log ends at 700.
public final class OwnDisk {

  /// How the reason begins with which an older copy stops.
  public static final String OLDER_COPY = "its data directory is an older copy";

  /// How the reason begins with which a node stops that has booted without its volume.
  private static final String EMPTY = "it has just bootstrapped a cluster";

  /// A peer that was running when this node started reconnects well within this time.
  private static final long RECONNECT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// Peers that boot together with this node have a leader within this time.
  private static final long BOOT_NANOS = TimeUnit.SECONDS.toNanos(60);

  /// By how much the clock of a clone may be ahead of this node's.
  private static final long SKEW_MILLIS = 1000;

  /// A member's mark that this disk falls short of.
  ///
  /// @param agrees whether the member's report has since shown that their logs have not forked
  private record Doubt(Mark mark, long since, long heardAt, boolean agrees) {}

  private final int self;
  private final Position start;
  private final long startedAt;
  private final long startMillis;
  private final long patienceNanos;
  private final Map<Integer, Doubt> doubts = new ConcurrentHashMap<>();
  private final Set<Integer> forked = ConcurrentHashMap.newKeySet();

  /// @param start the end of the log when the process started
  /// @param patienceNanos how long a node in doubt waits for a leader that accepts it
  OwnDisk(int self, Position start, long startedAt, long startMillis, long patienceNanos) {
    this.self = self;
    this.start = start;
    this.startedAt = startedAt;
    this.startMillis = startMillis;
    this.patienceNanos = patienceNanos;
  }

  /// Whether the sender has a mark that this disk falls short of.
  ///
  /// @param isConfirmed whether the sender is at a member's address
  boolean isBelowMarkOf(
      int from, Credentials sender, boolean isConfirmed, Credentials own, LongSupplier clock) {
    Mark mark = markOf(own, sender);
    if (mark == null || !mark.isAheadOf(own) || mayBeStray(from, mark, isConfirmed, own, clock)) {
      doubts.remove(from);
      return false;
    }
    long now = clock.getAsLong();
    doubts.merge(
        from,
        new Doubt(mark, now, now, false),
        (last, unused) -> new Doubt(last.mark, last.since, now, last.agrees));
    return true;
  }

  /// Whether a mark may describe a copy of this node, and so proves nothing about this disk.
  private boolean mayBeStray(
      int from, Mark mark, boolean isConfirmed, Credentials own, LongSupplier clock) {
    boolean hasForked = forked.contains(from);
    boolean strangerSawAnotherAddress = !isConfirmed && mark.place() != Mark.placeOf(own.address());
    boolean strangerContradictsLeader =
        !isConfirmed && own.hasCaughtUp() && mark.process() != own.process();
    boolean mayHaveSeenAClone = !isConfirmed || own.hasCaughtUp();
    return hasForked
        || strangerSawAnotherAddress
        || strangerContradictsLeader
        || (mayHaveSeenAClone && isOfAClone(mark, own, clock.getAsLong()));
  }

  /// Whether the mark was taken from another process while this one was running. The monotonic
  /// clock measures that, because it leaves out the time that a revert with the memory has undone.
  private boolean isOfAClone(Mark mark, Credentials own, long now) {
    return mark.process() != own.process()
        && mark.wallMillis() > startMillis
        && mark.wallMillis() - startMillis
            <= TimeUnit.NANOSECONDS.toMillis(now - startedAt) + SKEW_MILLIS;
  }

  private static @Nullable Mark markOf(Credentials own, Credentials sender) {
    return sender.progress().markOf(own.incarnation());
  }

  /// Takes the result of comparing a member's committed entries with this node's.
  void compared(int peer, boolean agrees) {
    if (agrees) {
      forked.remove(peer);
      doubts.computeIfPresent(peer, (unused, it) -> new Doubt(it.mark, it.since, it.heardAt, true));
    } else {
      forked.add(peer);
      doubts.remove(peer);
    }
  }

  /// Whether this node must neither vote nor lead.
  boolean isInDoubt(Credentials own) {
    return !doubts.isEmpty()
        && doubts.values().stream().anyMatch(doubt -> doubt.mark.isAheadOf(own));
  }

  /// Ends the doubts that have lapsed, and returns why the node must stop, if it must.
  Optional<String> review(Credentials own, long now) {
    doubts.values().removeIf(it -> !it.mark.isAheadOf(own) || (!it.agrees && hasLasted(it, now)));
    if (own.hasCaughtUp()) {
      // A stray that has gone must not cost a working node its next election. But a mark of this
      // very process shows that its machine was reverted with its memory.
      doubts
          .values()
          .removeIf(it -> it.mark.process() != own.process() && now - it.heardAt >= patienceNanos);
    }
    if (own.progress().hasLeader()) {
      return Optional.empty();
    }
    return doubts.entrySet().stream()
        .filter(it -> it.getValue().agrees && hasLasted(it.getValue(), now))
        .findFirst()
        .map(it -> olderCopy(it.getKey(), it.getValue().mark));
  }

  private boolean hasLasted(Doubt doubt, long now) {
    return now - doubt.since >= patienceNanos;
  }

  /// Why a node that is the only voter must stop. It needs no peer to lead, and cannot challenge
  /// one that it does not know. So the sender must have seen this disk at this address, and not in
  /// a clone. Later than at the start of this node, it must also have been part of a working
  /// cluster.
  Optional<String> outgrownBy(
      int from, Credentials sender, Credentials own, MemberView view, long now) {
    Mark mark = markOf(own, sender);
    if (mark == null
        || (!sender.hasCaughtUp() && now - startedAt >= BOOT_NANOS)
        || !mark.appliesTo(own)
        || mark.place() != Mark.placeOf(own.address())) {
      return Optional.empty();
    }
    boolean isReverted =
        mark.process() == own.process() // reverted with its memory
            ? hasJoinedSince(from, sender, mark, view)
            : mark.isAheadOf(start) && !isOfAClone(mark, own, now);
    return isReverted ? Optional.of(olderCopy(from, mark)) : Optional.empty();
  }

  /// A removed member may have a later configuration that was never committed. But then it has not
  /// seen this disk beyond the entry that removed it.
  private static boolean hasJoinedSince(int from, Credentials sender, Mark mark, MemberView view) {
    return !view.effective().isMember(from)
        && sender.listedAt() > view.effectiveIndex()
        && mark.position().index() > view.effectiveIndex();
  }

  private String olderCopy(int peer, Mark mark) {
    Position seen = mark.position();
    return ("%s: node %d has seen it at index %d of term %d, but its log ended at index %d of term"
            + " %d when it started")
        .formatted(OLDER_COPY, peer, seen.index(), seen.term(), start.index(), start.term());
  }

  /// What to do about a quarantine; empty unless the message has a reason of this class.
  public static Optional<String> adviceFor(String message) {
    if (message.contains(OLDER_COPY)) {
      return Optional.of(
          "If its newer data directory exists, start it on that. If the other members have a"
              + " leader, move the directory aside, and start it with an empty one and with"
              + " cluster.join set to them. Otherwise stop all nodes, and run `dengine recover` on"
              + " the one with the newest data; see \"Rolled-back disks\" in"
              + " docs/troubleshooting.md");
    }
    return message.contains(EMPTY)
        ? Optional.of(
            "If that member's volume is not mounted, mount it. If its data is lost, start it with"
                + " an empty directory and with cluster.join set to the other members. If you do"
                + " want a new cluster here, stop the nodes of the other one, and delete that"
                + " file")
        : Optional.empty();
  }

  /// Whether this process has just bootstrapped a cluster of its own on an empty disk.
  boolean isNewAndAlone(MemberView view, long now) {
    return start.index() == 0
        && now - startedAt < BOOT_NANOS
        && view.effective().members().equals(List.of(self));
  }

  /// Why this node must stop after a node of another cluster has addressed it as a member.
  Optional<String> claimedBy(int from, Credentials sender, MemberView view, long now) {
    if (!isNewAndAlone(view, now)
        || !sender.isFinal()
        || sender.listedAt() == Credentials.UNLISTED
        || !(sender.progress().hasLeader() || now - startedAt < RECONNECT_NANOS)) {
      return Optional.empty();
    }
    return Optional.of(
        ("%s on an empty data directory, but node %d (%s) of another cluster expects its member %d"
                + " at this address")
            .formatted(EMPTY, from, Rejections.printable(sender.address()), self));
  }
}

package dengine.engine.replica;

import static java.util.Objects.requireNonNull;

import dengine.raft.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/// Compares this node's recent checkpoints with the digests that peers reported for the same
/// indexes. Owned by the event loop.
public final class DigestComparison {

  /// Ten minutes or more. A node that is further behind is not compared until it has caught up.
  private static final int MAX_CHECKPOINTS = 1200;

  /// How this node's digest at one index compares with those of the voters.
  public enum Verdict {
    /// A majority has the same digest.
    AGREES,
    /// A majority has one other digest.
    OUTVOTED,
    /// No digest has a majority so far.
    UNDECIDED
  }

  /// The comparison at one index.
  ///
  /// @param matching the peers with this node's digest
  /// @param differing the peers with another one
  public record Result(
      long index, Verdict verdict, List<Integer> matching, List<Integer> differing) {}

  /// A node's digest at one index.
  ///
  /// @param counts whether it counts towards a majority. That of a suspect does not, nor does that
  ///     of an [unconfirmed copy][StateOrigin]
  private record Vote(long digest, boolean counts) {}

  private final int self;

  /// By index and then by node. Each has this node's own digest.
  private final TreeMap<Long, TreeMap<Integer, Vote>> digests = new TreeMap<>();

  public DigestComparison(int self) {
    this.self = self;
  }

  /// Whether the nodes with a property are a majority of the voters, in both halves of a joint
  /// configuration.
  public static boolean isMajority(Membership membership, IntPredicate counts) {
    return isMajority(membership.voters(), counts)
        && (!membership.isJoint() || isMajority(membership.outgoing(), counts));
  }

  private static boolean isMajority(List<Integer> voters, IntPredicate counts) {
    return voters.stream().filter(counts::test).count() > voters.size() / 2;
  }

  /// Adds a checkpoint of this node, which may have had another digest at that index before.
  public Result add(Checkpoint own, Membership membership) {
    TreeMap<Integer, Vote> known = digests.computeIfAbsent(own.index(), unused -> new TreeMap<>());
    known.put(self, new Vote(own.digest(), true));
    if (digests.size() > MAX_CHECKPOINTS) {
      digests.pollFirstEntry();
    }
    return judge(own.index(), known, membership);
  }

  /// Forgets all checkpoints, because this node's state was replaced.
  public void clear() {
    digests.clear();
  }

  /// Forgets what a peer has reported.
  public void forget(int peer) {
    digests.values().forEach(known -> known.remove(peer));
  }

  /// This node's newest checkpoints, oldest first.
  public List<Checkpoint> latest() {
    return digests.descendingKeySet().stream()
        .limit(PeerReport.MAX_CHECKPOINTS)
        .map(this::own)
        .toList()
        .reversed();
  }

  /// This node's checkpoints at the indexes of a peer's, as far as it has them.
  public List<Checkpoint> at(List<Checkpoint> asked) {
    return asked.stream()
        .map(Checkpoint::index)
        .filter(digests::containsKey)
        .map(this::own)
        .toList();
  }

  private Checkpoint own(long index) {
    Vote own = requireNonNull(requireNonNull(digests.get(index)).get(self));
    return new Checkpoint(index, own.digest());
  }

  /// Adds the checkpoints in a peer's report.
  ///
  /// @return a result for each index that this node has too, ascending
  public List<Result> compare(int peer, PeerReport report, Membership membership) {
    boolean counts = !report.unconfirmedCopy() && report.health() != Health.SUSPECT;
    TreeMap<Long, Result> results = new TreeMap<>();
    for (List<Checkpoint> checkpoints : List.of(report.replies(), report.latest())) {
      for (Checkpoint checkpoint : checkpoints) {
        TreeMap<Integer, Vote> known = digests.get(checkpoint.index());
        if (known != null) {
          known.put(peer, new Vote(checkpoint.digest(), counts));
          results.put(checkpoint.index(), judge(checkpoint.index(), known, membership));
        }
      }
    }
    return List.copyOf(results.values());
  }

  private Result judge(long index, Map<Integer, Vote> known, Membership membership) {
    long own = requireNonNull(known.get(self)).digest();
    List<Integer> matching = new ArrayList<>();
    List<Integer> differing = new ArrayList<>();
    known.forEach((node, vote) -> (vote.digest() == own ? matching : differing).add(node));
    matching.remove(Integer.valueOf(self));
    Verdict verdict =
        known.values().stream()
            .filter(Vote::counts)
            .filter(vote -> isMajority(membership, node -> vote.equals(known.get(node))))
            .findFirst()
            .map(vote -> vote.digest() == own ? Verdict.AGREES : Verdict.OUTVOTED)
            .orElse(Verdict.UNDECIDED);
    return new Result(index, verdict, matching, differing);
  }
}

package dengine.raft;

import java.util.ArrayDeque;
import java.util.List;

/// The last committed configuration and the uncommitted ones after it. The newest is effective from
/// the moment it is appended (§6); if its entry is truncated, the one before it is effective again
/// (rule M4).
final class MembershipState {

  private record Configuration(long index, Membership membership) {

    /// Whether the member's known disk is this one, or no disk is known.
    boolean isDisk(int id, long incarnation) {
      long known = membership.member(id).incarnation();
      return known == 0 || known == incarnation;
    }
  }

  /// Ascending by index; the first is committed.
  private final ArrayDeque<Configuration> configurations = new ArrayDeque<>();

  /// @param index index of the committed configuration's entry; 0 if it is in no entry
  /// @param entries later membership entries of the log, ascending
  MembershipState(long index, Membership committed, List<Entry> entries) {
    configurations.add(new Configuration(index, committed));
    entries.stream().filter(entry -> entry.index() > index).forEach(this::append);
  }

  /// The newest configuration, committed or not.
  Membership effective() {
    return configurations.getLast().membership;
  }

  /// Index of the effective configuration's entry; 0 if it is in no entry.
  long effectiveIndex() {
    return configurations.getLast().index;
  }

  /// The newest committed configuration.
  Membership committed() {
    return configurations.getFirst().membership;
  }

  /// Index of the committed configuration's entry; 0 if it is in no entry.
  long committedIndex() {
    return configurations.getFirst().index;
  }

  /// Whether a node with this disk has a vote in the committed configuration or any later one.
  boolean mayVote(int id, long incarnation) {
    return configurations.stream()
        .anyMatch(c -> c.membership.isVoter(id) && c.isDisk(id, incarnation));
  }

  /// Whether the committed configuration or any later one contains the node with this disk.
  boolean hasDisk(int id, long incarnation) {
    return configurations.stream()
        .anyMatch(c -> c.membership.isMember(id) && c.isDisk(id, incarnation));
  }

  void append(Entry entry) {
    Invariant.check(
        entry.index() > effectiveIndex(),
        "configuration %d would follow configuration %d",
        entry.index(),
        effectiveIndex());
    configurations.add(new Configuration(entry.index(), Membership.decode(entry.payload())));
  }

  void truncateFrom(long index) {
    while (effectiveIndex() >= index) {
      if (configurations.size() == 1) {
        throw new IllegalStateException(
            "the committed configuration of "
                + effectiveIndex()
                + " would be truncated from "
                + index);
      }
      configurations.removeLast();
    }
  }

  /// Everything up to `index` is committed.
  ///
  /// @return whether another configuration became the committed one
  boolean commitTo(long index) {
    long before = committedIndex();
    while (configurations.size() > 1 && second().index <= index) {
      configurations.removeFirst();
    }
    return committedIndex() != before;
  }

  private Configuration second() {
    var iterator = configurations.iterator();
    iterator.next();
    return iterator.next();
  }

  /// Rule C2: the configuration of a snapshot replaces all configurations of the log.
  void reset(long index, Membership membership) {
    configurations.clear();
    configurations.add(new Configuration(index, membership));
  }
}

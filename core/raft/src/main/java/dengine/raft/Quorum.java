package dengine.raft;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;

/// Majority arithmetic, deliberately simple: sort and count (rule L11). A joint configuration needs
/// a majority of both halves, for every purpose alike (rule M5).
final class Quorum {

  /// A voter's response to a vote request so far.
  enum Response {
    GRANTED,
    DENIED,
    MISSING
  }

  private Quorum() {}

  /// The greatest value that a majority has reached, for example the match index that a majority
  /// holds.
  ///
  /// @param valueOf the value of a voter; the least possible one for a voter that has none
  static long reached(Membership membership, IntToLongFunction valueOf) {
    long incoming = reached(membership.voters(), valueOf);
    return membership.isJoint()
        ? Math.min(incoming, reached(membership.outgoing(), valueOf))
        : incoming;
  }

  /// Whether a majority granted its vote.
  static boolean won(Membership membership, IntFunction<Response> responseOf) {
    return won(membership.voters(), responseOf)
        && (!membership.isJoint() || won(membership.outgoing(), responseOf));
  }

  /// Whether a majority has become impossible.
  static boolean lost(Membership membership, IntFunction<Response> responseOf) {
    return lost(membership.voters(), responseOf)
        || (membership.isJoint() && lost(membership.outgoing(), responseOf));
  }

  private static long reached(List<Integer> voters, IntToLongFunction valueOf) {
    long[] values = new long[voters.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = valueOf.applyAsLong(voters.get(i));
    }
    Arrays.sort(values);
    return values[values.length - majority(values.length)];
  }

  private static boolean won(List<Integer> voters, IntFunction<Response> responseOf) {
    return count(voters, responseOf, Response.GRANTED) >= majority(voters.size());
  }

  private static boolean lost(List<Integer> voters, IntFunction<Response> responseOf) {
    int possible = voters.size() - count(voters, responseOf, Response.DENIED);
    return possible < majority(voters.size());
  }

  private static int count(
      List<Integer> voters, IntFunction<Response> responseOf, Response wanted) {
    int count = 0;
    for (int voter : voters) {
      if (responseOf.apply(voter) == wanted) {
        count++;
      }
    }
    return count;
  }

  private static int majority(int voters) {
    return voters / 2 + 1;
  }
}

package dengine.bench.peers.nodes;

/// The commands of one side over some period, and what they added to the counter.
///
/// @param acknowledged commands that succeeded
/// @param failed commands that failed or got no response; each may have been applied
/// @param counter how much the counter grew on each node
public record Tally(long acknowledged, long failed, long counter) {

  /// The part of this tally that came after an earlier one.
  Tally since(Tally earlier) {
    return new Tally(
        acknowledged - earlier.acknowledged, failed - earlier.failed, counter - earlier.counter);
  }

  /// Throws unless the counter equals the acknowledged commands plus at most the failed ones.
  void verify() {
    if (counter < acknowledged || counter > acknowledged + failed) {
      throw new IllegalStateException("the counter does not match the commands: " + this);
    }
  }
}

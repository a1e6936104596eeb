package dengine.bench.peers.nodes;

import java.util.Locale;

/// One side of a benchmark comparison: an engine and its settings.
public enum Side {
  OURS,
  JRAFT,
  JGROUPS,
  AERON,
  RATIS,
  MICRORAFT_SQLITE,
  OURS_MEMORY,
  MICRORAFT,
  OURS_REMOTE,
  JRAFT_REMOTE,
  RATIS_REMOTE,
  BASELINE;

  /// Whether the engine is this build of d-engine.
  public boolean isOurs() {
    return this == OURS || this == OURS_MEMORY || this == OURS_REMOTE;
  }

  /// The name in flags and tables.
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

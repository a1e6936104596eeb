package dengine.chaos.cluster;

import dengine.api.Bytes;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/// How one watcher behaves during a run.
///
/// @param scope what it watches
/// @param protocol how it is connected
/// @param repeatsLast whether a resumed watch asks for the last revision once more, as a reader
///     must that expects several changes of one revision; otherwise it asks for those after it
/// @param buffer the largest number of events that wait for it, where that can be asked for; 0 for
///     the default
/// @param pause how many changes happen each time while it reads nothing; 0 if it always reads
/// @param stay after how many changes it leaves a server and resumes at another one; 0 for never
/// @param away how many changes it misses every second time that it left; 0 if none
/// @param expected what must happen to its watches, or the run has not shown what it is for
public record WatcherProfile(
    Scope scope,
    Protocol protocol,
    boolean repeatsLast,
    int buffer,
    int pause,
    int stay,
    int away,
    Set<Outcome> expected) {

  /// What is watched.
  ///
  /// @param key a key, or the prefix of keys
  /// @param prefix which of both
  /// @param previous whether events carry previous values
  public record Scope(Bytes key, boolean prefix, boolean previous) {

    public boolean covers(Bytes other) {
      return prefix ? other.startsWith(key) : other.equals(key);
    }

    @Override
    public String toString() {
      return key.text() + (prefix ? "*" : "") + (previous ? " with previous values" : "");
    }
  }

  /// How a watcher is connected to the cluster.
  public enum Protocol {

    /// By `GrpcClient`, which resumes at another server by itself.
    CLIENT("client", true),

    /// By the stream that clients of this engine use, at one server.
    OWN("own stream", true),

    /// By the original's stream, at one server. It cannot be asked for past revisions.
    ORIGINAL("original's stream", false);

    private final String text;
    private final boolean resumes;

    Protocol(String text, boolean resumes) {
      this.text = text;
      this.resumes = resumes;
    }

    /// Whether a watch can begin where another one ended.
    public boolean resumes() {
      return resumes;
    }

    @Override
    public String toString() {
      return text;
    }
  }

  /// What can happen to a watcher.
  public enum Outcome {
    RESUMED,
    ANEW,
    OVERFLOW,
    BROKEN
  }

  public WatcherProfile {
    expected = Set.copyOf(expected);
  }

  /// Reads all the time, by a client.
  public static WatcherProfile client(Scope scope) {
    return new WatcherProfile(scope, Protocol.CLIENT, false, 0, 0, 0, 0, Set.of());
  }

  /// Reads from one server, and resumes at another one when the stream breaks or after this many
  /// changes.
  public WatcherProfile atOneServer(Protocol other, int changes, Outcome... outcomes) {
    return new WatcherProfile(
        scope, other, repeatsLast, buffer, pause, changes, away, Set.of(outcomes));
  }

  /// Asks for the last revision once more.
  public WatcherProfile repeatingLast() {
    return new WatcherProfile(scope, protocol, true, buffer, pause, stay, away, expected);
  }

  /// Reads nothing while this many changes happen, again and again, with a buffer that is too
  /// small.
  public WatcherProfile slow(int events, int changes) {
    return new WatcherProfile(
        scope, protocol, repeatsLast, events, changes, stay, away, Set.of(Outcome.OVERFLOW));
  }

  /// Misses this many changes every second time that it left.
  public WatcherProfile away(int changes) {
    return new WatcherProfile(scope, protocol, repeatsLast, buffer, pause, stay, changes, expected);
  }

  public boolean isSlow() {
    return pause > 0;
  }

  /// The expected outcomes that happened less often than this.
  public List<String> missing(ToIntFunction<Outcome> count, int least) {
    return expected.stream()
        .sorted()
        .filter(outcome -> count.applyAsInt(outcome) < least)
        .map(
            outcome ->
                "watch of %s: %s happened %d times, wanted %d"
                    .formatted(this, outcome, count.applyAsInt(outcome), least))
        .toList();
  }

  @Override
  public String toString() {
    return scope + " over the " + protocol + (isSlow() ? ", read slowly" : "");
  }
}

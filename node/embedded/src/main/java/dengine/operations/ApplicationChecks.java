package dengine.operations;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/// The conditions that an application adds to the probes of its node. Thread-safe.
public final class ApplicationChecks {
  private final List<Supplier<Optional<String>>> readiness = new CopyOnWriteArrayList<>();
  private final List<Supplier<Optional<String>>> liveness = new CopyOnWriteArrayList<>();

  /// Adds two checks, each of which returns the reason if it fails.
  public void add(Supplier<Optional<String>> notReady, Supplier<Optional<String>> notLive) {
    readiness.add(notReady);
    liveness.add(notLive);
  }

  Optional<String> notReadyReason() {
    return firstFailure(readiness);
  }

  Optional<String> notLiveReason() {
    return firstFailure(liveness);
  }

  private static Optional<String> firstFailure(List<Supplier<Optional<String>>> checks) {
    return checks.stream().map(Supplier::get).flatMap(Optional::stream).findFirst();
  }
}

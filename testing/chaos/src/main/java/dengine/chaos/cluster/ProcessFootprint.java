package dengine.chaos.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// The resource usage of a process. Linux only.
///
/// @param memoryBytes its memory that is not backed by a file
/// @param threads how many it has
/// @param files how many it has open, sockets too
public record ProcessFootprint(long memoryBytes, long threads, long files) {

  /// Growth that is not a leak: the collector's own memory, a log file more, a connection being
  /// made.
  private static final double PERMITTED_GROWTH = 1.15;

  private static final int PERMITTED_MORE = 20;

  static ProcessFootprint of(long pid) throws IOException {
    Path process = Path.of("/proc", Long.toString(pid));
    List<String> status = Files.readAllLines(process.resolve("status"));
    try (Stream<Path> files = Files.list(process.resolve("fd"))) {
      return new ProcessFootprint(
          number(status, "RssAnon:") << 10, number(status, "Threads:"), files.count());
    }
  }

  private static long number(List<String> status, String name) {
    return status.stream()
        .filter(line -> line.startsWith(name))
        .map(line -> line.substring(name.length()).replace("kB", "").strip())
        .mapToLong(Long::parseLong)
        .findFirst()
        .orElseThrow();
  }

  ProcessFootprint max(ProcessFootprint other) {
    return new ProcessFootprint(
        Math.max(memoryBytes, other.memoryBytes),
        Math.max(threads, other.threads),
        Math.max(files, other.files));
  }

  /// What has grown between the second quarter of these observations and the last one, by medians.
  /// In the first quarter everything grows.
  public static Optional<String> growth(List<ProcessFootprint> observed) {
    int quarter = observed.size() / 4;
    if (quarter == 0) {
      return Optional.empty();
    }
    List<ProcessFootprint> early = observed.subList(quarter, 2 * quarter);
    List<ProcessFootprint> late = observed.subList(observed.size() - quarter, observed.size());
    return Stream.of(
            growth("memory in MiB", early, late, one -> one.memoryBytes >> 20),
            growth("threads", early, late, ProcessFootprint::threads),
            growth("open files", early, late, ProcessFootprint::files))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private static Optional<String> growth(
      String what,
      List<ProcessFootprint> early,
      List<ProcessFootprint> late,
      ToLongFunction<ProcessFootprint> value) {
    long before = median(early, value);
    long after = median(late, value);
    return after > before * PERMITTED_GROWTH + PERMITTED_MORE
        ? Optional.of(what + " grew from " + before + " to " + after)
        : Optional.empty();
  }

  private static long median(
      List<ProcessFootprint> observed, ToLongFunction<ProcessFootprint> value) {
    long[] sorted = observed.stream().mapToLong(value).toArray();
    Arrays.sort(sorted);
    return sorted[sorted.length / 2];
  }
}

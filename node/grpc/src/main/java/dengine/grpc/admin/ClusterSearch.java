package dengine.grpc.admin;

import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.grpc.call.WireError;
import dengine.grpc.peer.PeerSecurity;
import dengine.proto.v1.StatusResponse;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.channel.ChannelOption;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Asks addresses whether a cluster exists, before a node without data bootstraps one (rule I5).
/// An address has data, has none, or cannot tell. Blocks the calling thread.
public final class ClusterSearch {

  private static final System.Logger LOGGER = System.getLogger(JoinClient.class.getName());

  /// A probe runs in a JVM that has only just started.
  private static final Duration LONGEST_PROBE = Duration.ofSeconds(10);

  /// Shorter than a probe, so that a silent machine can be told from a silent process.
  private static final int CONNECT_MILLIS = 5000;

  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final long LOG_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// A node that has data, and what it reports about its cluster.
  public record Found(int node, JoinClient.Cluster cluster) {}

  /// What all addresses have said.
  ///
  /// @param found the first node that has data
  /// @param undecided the response of each address that is reachable, but cannot tell
  public record Result(Optional<Found> found, List<String> undecided) {

    private static final Result NOTHING = new Result(Optional.empty(), List.of());

    public Result {
      undecided = List.copyOf(undecided);
    }

    /// Whether a node has data, or no reachable node has any.
    public boolean isDecided() {
      return found.isPresent() || undecided.isEmpty();
    }
  }

  private ClusterSearch() {}

  /// Asks all addresses at the same time, and again until the result is decided or the time is
  /// over.
  ///
  /// @param machine the name of the node's state machine; empty for the key-value store
  /// @throws InvalidRequestException if the cluster runs another kind of state machine
  /// @throws ClusterUnavailableException if a node responds, but denies this one access
  public static Result run(
      List<String> addresses, PeerSecurity security, String machine, Duration timeout) {
    long start = System.nanoTime();
    long logDue = start + LOG_NANOS / 5;
    for (int attempt = 0; ; attempt++) {
      Result result = askAll(addresses, security, machine, attempt);
      long now = System.nanoTime();
      if (result.isDecided() || now - start >= timeout.toNanos()) {
        return result;
      }
      if (now - logDue >= 0) {
        logDue = now + LOG_NANOS;
        LOGGER.log(
            System.Logger.Level.INFO,
            "event=waiting-for-member detail=\"it may have data: {0}\"",
            String.join("; ", result.undecided()));
      }
      try {
        Thread.sleep(PAUSE);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return result;
      }
    }
  }

  private static Result askAll(
      List<String> addresses, PeerSecurity security, String machine, int attempt) {
    Executor threads = task -> Thread.ofPlatform().daemon().name("dengine-search").start(task);
    List<CompletableFuture<Result>> probes =
        addresses.stream()
            .map(
                one ->
                    CompletableFuture.supplyAsync(
                        () -> probe(one, security, machine, attempt), threads))
            .toList();
    try {
      return probes.stream()
          .map(CompletableFuture::join)
          .filter(result -> result.found().isPresent())
          .findFirst()
          .orElseGet(
              () ->
                  new Result(
                      Optional.empty(),
                      probes.stream().flatMap(it -> it.join().undecided().stream()).toList()));
    } catch (CompletionException failure) {
      throw failure.getCause() instanceof RuntimeException cause ? cause : failure;
    }
  }

  private static Result probe(String address, PeerSecurity security, String machine, int attempt) {
    ManagedChannel channel = null;
    try {
      channel =
          security
              .channelTo(address, attempt)
              .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
              .build();
      Deadline longest = Deadline.after(LONGEST_PROBE.toNanos(), TimeUnit.NANOSECONDS);
      StatusResponse status = JoinClient.status(channel, longest);
      if (status.getLastIndex() == 0) {
        return Result.NOTHING;
      }
      JoinClient.Cluster cluster = JoinClient.cluster(channel, status, machine, longest);
      return new Result(Optional.of(new Found(status.getId(), cluster)), List.of());
    } catch (StatusRuntimeException failure) {
      String said = address + " said: " + JoinClient.text(failure.getStatus());
      Status.Code code = failure.getStatus().getCode();
      if (code == Status.Code.PERMISSION_DENIED || code == Status.Code.UNAUTHENTICATED) {
        throw new ClusterUnavailableException("cannot tell whether a cluster exists: " + said);
      }
      return hasNoData(failure) ? Result.NOTHING : new Result(Optional.empty(), List.of(said));
    } finally {
      if (channel != null) {
        channel.shutdownNow();
      }
    }
  }

  /// Whether nothing accepts connections at the address, another kind of server does, or a node
  /// that is starting says that it is empty.
  private static boolean hasNoData(StatusRuntimeException failure) {
    Throwable cause = failure.getStatus().getCause();
    Metadata trailers = failure.getTrailers();
    return cause instanceof UnknownHostException
        || cause instanceof ConnectException
        || cause instanceof NoRouteToHostException
        || failure.getStatus().getCode() == Status.Code.UNIMPLEMENTED
        || (trailers != null && trailers.containsKey(WireError.NO_DATA_TRAILER));
  }
}

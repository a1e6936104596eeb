package dengine.grpc.call;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.Member;
import dengine.api.Page;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.api.Scan;
import dengine.api.Swap;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Values;
import dengine.api.Watch;
import dengine.api.WatchOptions;
import dengine.api.WriteNumber;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/// Requests that a node has served over the network since it was started.
///
/// @param requests reads and writes received
/// @param writes acknowledged writes among them
/// @param writeNanos sum of the times from the arrival of a write to its acknowledgement, in
///     nanoseconds
/// @param watches open watches
public record ServiceActivity(long requests, long writes, long writeNanos, int watches) {

  /// Counts the requests of clients, and measures the time of their writes. Any thread.
  public static final class Counter {

    private final LongAdder requests = new LongAdder();
    private final LongAdder writes = new LongAdder();
    private final LongAdder writeNanos = new LongAdder();

    /// Wraps a client so that its requests are counted.
    public AsyncClient counting(AsyncClient client) {
      return new Counted(client);
    }

    public ServiceActivity activity(int watches) {
      return new ServiceActivity(requests.sum(), writes.sum(), writeNanos.sum(), watches);
    }

    private final class Counted implements AsyncClient {

      private final AsyncClient client;

      Counted(AsyncClient client) {
        this.client = client;
      }

      // Returns the client's own future: a dependent one would wrap the exception.
      private <T> CompletableFuture<T> write(long began, CompletableFuture<T> write) {
        requests.increment();
        CompletableFuture<T> _ =
            write.whenComplete(
                (_, failure) -> {
                  if (failure == null) {
                    writes.increment();
                    writeNanos.add(System.nanoTime() - began);
                  }
                });
        return write;
      }

      private <T> CompletableFuture<T> read(CompletableFuture<T> read) {
        requests.increment();
        return read;
      }

      @Override
      public AsyncClient atLeast(long revision) {
        return new Counted(client.atLeast(revision));
      }

      @Override
      public AsyncClient viaLeader() {
        return new Counted(client.viaLeader());
      }

      @Override
      public AsyncClient numbered(WriteNumber number) {
        return new Counted(client.numbered(number));
      }

      @Override
      public CompletableFuture<Long> put(Bytes key, Bytes value) {
        return write(System.nanoTime(), client.put(key, value));
      }

      @Override
      public CompletableFuture<Long> put(Bytes key, Bytes value, Duration ttl) {
        return write(System.nanoTime(), client.put(key, value, ttl));
      }

      @Override
      public CompletableFuture<Long> delete(Bytes key) {
        return write(System.nanoTime(), client.delete(key));
      }

      @Override
      public CompletableFuture<TransactionResult> commit(Transaction transaction) {
        return write(System.nanoTime(), client.commit(transaction));
      }

      @Override
      public CompletableFuture<Swap> compareAndSwap(
          Bytes key, Optional<Bytes> expected, Bytes value) {
        return write(System.nanoTime(), client.compareAndSwap(key, expected, value));
      }

      @Override
      public CompletableFuture<Swap> compareAndSwap(
          Bytes key, Optional<Bytes> expected, Bytes value, Duration ttl) {
        return write(System.nanoTime(), client.compareAndSwap(key, expected, value, ttl));
      }

      @Override
      public CompletableFuture<Optional<KeyValue>> get(Bytes key, ReadPolicy policy) {
        return read(client.get(key, policy));
      }

      @Override
      public CompletableFuture<Values> getMany(List<Bytes> keys, ReadPolicy policy) {
        return read(client.getMany(keys, policy));
      }

      @Override
      public CompletableFuture<Page> scan(Scan scan) {
        return read(client.scan(scan));
      }

      @Override
      public CompletableFuture<RangeResult> query(RangeQuery query) {
        return read(client.query(query));
      }

      @Override
      public CompletableFuture<Long> compact(long revision) {
        return write(System.nanoTime(), client.compact(revision));
      }

      @Override
      public CompletableFuture<List<LeaseStatus>> lease(LeaseRequest request) {
        return request instanceof LeaseRequest.ListAll
            ? read(client.lease(request))
            : write(System.nanoTime(), client.lease(request));
      }

      @Override
      public CompletableFuture<Watch> watch(Bytes key, WatchOptions options) {
        return client.watch(key, options);
      }

      @Override
      public CompletableFuture<Watch> watchPrefix(Bytes prefix, WatchOptions options) {
        return client.watchPrefix(prefix, options);
      }

      @Override
      public CompletableFuture<Watch> watchRange(KeyRange keys, WatchOptions options) {
        return client.watchRange(keys, options);
      }

      @Override
      public CompletableFuture<Optional<Duration>> timeLeft(Bytes key) {
        return read(client.timeLeft(key));
      }

      @Override
      public CompletableFuture<List<Member>> members() {
        return client.members();
      }

      @Override
      public CompletableFuture<Optional<Leader>> leader() {
        return client.leader();
      }
    }
  }
}

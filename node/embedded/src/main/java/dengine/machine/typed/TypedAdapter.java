package dengine.machine.typed;

import dengine.api.ClosedException;
import dengine.api.InvalidRequestException;
import dengine.engine.spi.StateMachine;
import dengine.machine.Codec;
import dengine.machine.CommandFailedException;
import dengine.machine.SimpleStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs a [SimpleStateMachine]: decodes its commands, keeps readers away while it changes, and
/// takes its snapshots. The result of a command is the machine's, or a [Failure].
public final class TypedAdapter<M extends SimpleStateMachine<C, ?>, C> implements StateMachine {

  /// The result of a command for which the machine threw an exception.
  public record Failure(RuntimeException cause) {
    /// The exception for the caller.
    public CommandFailedException toException() {
      return new CommandFailedException(cause);
    }
  }

  private final Supplier<M> factory;

  /// Answers the questions that do not depend on the state.
  private final M prototype;

  private final Codec<C> codec;
  private final LongAdder failures = new LongAdder();

  /// The machine is not thread-safe, and readers run on the application's threads.
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  /// Null after [#close], and after a change that stopped halfway, which no reader may see.
  private volatile @Nullable M machine;

  private int version = 1;

  /// @param factory returns an empty machine, or one whose `load` replaces all of its state
  public TypedAdapter(Supplier<M> factory) {
    this.factory = factory;
    this.prototype = create();
    this.codec = Objects.requireNonNull(prototype.codec(), "codec() returned null");
    this.machine = create();
  }

  private M create() {
    return Objects.requireNonNull(factory.get(), "the state machine's factory returned null");
  }

  /// See [SimpleStateMachine#name].
  public String name() {
    return prototype.name();
  }

  /// Encodes a command, and decodes it on trial: a committed command that cannot be decoded would
  /// stop every node. Any thread.
  ///
  /// @throws InvalidRequestException if either step fails
  public byte[] encode(C command) {
    String step = "encoded";
    try {
      byte[] bytes = Objects.requireNonNull(codec.encode(command), "the codec returned null");
      step = "decoded again";
      var _ = decode(bytes);
      return bytes;
    } catch (IOException | RuntimeException failure) {
      var rejected =
          new InvalidRequestException(
              "the command %s cannot be %s: %s"
                  .formatted(command.getClass().getName(), step, failure));
      rejected.initCause(failure);
      throw rejected;
    }
  }

  private C decode(byte[] bytes) throws IOException {
    return Objects.requireNonNull(codec.decode(bytes), "the codec returned null");
  }

  /// See [SimpleStateMachine#requiredVersion].
  public int requiredVersionOf(C command) {
    return prototype.requiredVersion(command);
  }

  /// Runs a query between two batches. Any thread.
  ///
  /// @throws ClosedException if the node has stopped or is about to
  public <T extends @Nullable Object> T read(Function<? super M, T> query) {
    lock.readLock().lock();
    try {
      return query.apply(current());
    } finally {
      lock.readLock().unlock();
    }
  }

  /// Whether the calling thread is inside a query or a command, so that commands wait for it.
  public boolean isHeldByCurrentThread() {
    return lock.isWriteLockedByCurrentThread() || lock.getReadHoldCount() > 0;
  }

  /// The number of commands for which the machine has thrown an exception in this process.
  public long failedCommands() {
    return failures.sum();
  }

  private M current() {
    M current = machine;
    if (current == null) {
      throw new ClosedException("the replica");
    }
    return current;
  }

  @Override
  public void apply(Batch batch) {
    M current = current();
    lock.writeLock().lock();
    try {
      for (int i = 0; i < batch.size(); i++) {
        if (batch.isCommand(i)) {
          apply(current, batch, i);
        }
      }
    } catch (RuntimeException | Error fatal) {
      machine = null;
      throw fatal;
    } finally {
      lock.writeLock().unlock();
    }
  }

  private void apply(M current, Batch batch, int i) {
    C command;
    try {
      command = decode(batch.command(i));
    } catch (IOException | RuntimeException failure) {
      throw new IllegalStateException(
          ("the command at index %d cannot be decoded (%s); run a release of the application that"
                  + " knows it, and give new commands a requiredVersion")
              .formatted(batch.index(i), failure),
          failure);
    }
    Object result;
    try {
      current.advance(batch.index(i), batch.time(i));
      result = current.apply(command);
    } catch (RuntimeException thrown) {
      failures.increment();
      result = new Failure(thrown);
    }
    if (result != null) {
      batch.complete(i, result);
    }
  }

  @Override
  public Optional<View> view() {
    MemorySnapshot snapshot = new MemorySnapshot();
    try {
      current().save(snapshot);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return Optional.of(snapshot);
  }

  /// Loads into a new machine, so that nothing of the old state remains if `load` only adds.
  @Override
  public void restore(InputStream snapshot, long index, long time) throws IOException {
    lock.writeLock().lock();
    try {
      machine = null;
      M fresh = create();
      fresh.setVersion(version);
      fresh.load(snapshot);
      machine = fresh;
    } finally {
      lock.writeLock().unlock();
    }
  }

  @Override
  public void setVersion(int next) {
    lock.writeLock().lock();
    try {
      version = next;
      current().setVersion(next);
    } finally {
      lock.writeLock().unlock();
    }
  }

  @Override
  public int newestVersion() {
    return prototype.newestVersion();
  }

  @Override
  public int oldestVersion() {
    return prototype.oldestVersion();
  }

  @Override
  public OptionalLong digest() {
    return current().digest();
  }

  @Override
  public void close() {
    machine = null;
  }
}

package dengine.testkit.simulation;

import dengine.engine.spi.DigestMismatchException;
import dengine.engine.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/// The state machine of [ReplicaWorkload]: a sum whose meaning changes with version 2, and which
/// can be made wrong. The right sum is kept beside the error, so that the simulator can check both.
final class VersionedSum implements StateMachine {

  /// How a state is wrong.
  enum Fault {
    NONE,
    /// A command was applied wrongly. The digest shows it, and snapshots pass it on.
    WRONG_RESULT,
    /// A record changed at rest. Only the recount of a snapshot shows it.
    ROT,
    /// The state cannot be read.
    UNREADABLE
  }

  /// A command that only version 2 knows.
  static final byte TRIPLE = -1;

  private final int node;
  private final int newest;
  private final ReplicaWorkload.Bug bug;
  private int version;
  private Consumer<Throwable> corruption = unused -> {};

  long sum;
  long index;
  Fault fault = Fault.NONE;

  /// Whether an operator has removed any error from the snapshot that is restored next.
  boolean corrected;

  /// Whether it has ever restored the wrong state of another node.
  boolean copiedError;

  /// The node on which the wrong result arose.
  private int origin;

  VersionedSum(int node, int newest, ReplicaWorkload.Bug bug) {
    this.node = node;
    this.origin = node;
    this.newest = newest;
    this.bug = bug;
  }

  @Override
  public int newestVersion() {
    return bug == ReplicaWorkload.Bug.OLD_RELEASE_IS_ADMITTED ? 2 : newest;
  }

  @Override
  public int requiredVersion(byte[] command) {
    return command[0] == TRIPLE && bug != ReplicaWorkload.Bug.NEW_COMMAND_IS_NOT_HELD_BACK ? 2 : 1;
  }

  @Override
  public void setVersion(int current) {
    version = bug == ReplicaWorkload.Bug.MEANING_FOLLOWS_THE_RELEASE ? newest : current;
  }

  @Override
  public void onCorruption(Consumer<Throwable> report) {
    corruption = report;
  }

  @Override
  public void apply(Batch batch) {
    if (fault == Fault.UNREADABLE) {
      IllegalStateException failure = new IllegalStateException("bad checksum");
      corruption.accept(failure);
      throw failure;
    }
    for (int i = 0; i < batch.size(); i++) {
      if (batch.isCommand(i)) {
        byte command = batch.command(i)[0];
        if (command != TRIPLE) {
          sum += Math.min(version, newest) * (long) command;
        } else if (newest >= 2) {
          sum *= 3;
        }
        batch.complete(i, batch.index(i));
      }
    }
    index = batch.index(batch.size() - 1);
  }

  @Override
  public OptionalLong digest() {
    boolean shows = fault == Fault.WRONG_RESULT && bug != ReplicaWorkload.Bug.DIGEST_MISSES_DATA;
    return OptionalLong.of(shows ? sum + origin : sum);
  }

  @Override
  public Optional<View> view() {
    long taken = sum;
    Fault then = fault;
    int from = origin;
    return Optional.of(
        new View() {
          @Override
          public void writeTo(OutputStream out) throws IOException {
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(taken);
            data.writeInt(then == Fault.WRONG_RESULT ? from : 0);
            if (then == Fault.ROT) {
              throw new DigestMismatchException(taken, taken + 1);
            }
          }

          @Override
          public void close() {}
        });
  }

  @Override
  public void restore(InputStream snapshot, long restoredIndex, long time) throws IOException {
    DataInputStream data = new DataInputStream(new ByteArrayInputStream(snapshot.readAllBytes()));
    sum = data.readLong();
    int from = data.readInt();
    boolean wrong = from != 0 && !corrected;
    fault = wrong ? Fault.WRONG_RESULT : Fault.NONE;
    origin = wrong ? from : node;
    copiedError |= origin != node;
    index = restoredIndex;
  }
}

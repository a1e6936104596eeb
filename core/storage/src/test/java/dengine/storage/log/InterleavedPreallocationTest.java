package dengine.storage.log;

import dengine.engine.spi.StorageException;
import dengine.fixtures.interleaving.ModelThreads;
import java.io.IOException;
import java.util.Optional;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker runs the log thread against the thread that prepares the next file, in every
/// order it finds.
@SuppressWarnings({"missing-explicit-ctor", "UnusedVariable"}) // the model checker asks for both
@Tag("slow")
public class InterleavedPreallocationTest {

  private static final int INVOCATIONS = ModelThreads.invocations(200);

  /// Shows the model checker which objects the threads share.
  private static volatile Object shared = "";

  @Test
  void eachFileIsPreparedOnceAndTakenWhole() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Preparation preparation = new Preparation();
          preparation.begin(1);
          preparation.begin(2); // ignored: a file is in preparation
          preparation.mustTake(1);
          preparation.mustTake(0);
          preparation.begin(3);
          preparation.mustTake(3);
          preparation.mustBeIdle(2);
        });
  }

  @Test
  void aFailureIsReportedOnceAndOtherWorkCanStart() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Preparation preparation = new Preparation();
          preparation.begin(-1);
          preparation.mustFail();
          preparation.mustTake(0);
          preparation.begin(2);
          preparation.mustTake(2);
          preparation.mustBeIdle(1);
        });
  }

  @Test
  void afterCancelAndTakeNoWorkIsRunning() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Preparation preparation = new Preparation();
          preparation.begin(1);
          preparation.segmentPreallocation.cancel();
          try {
            boolean made = preparation.segmentPreallocation.take().isPresent();
            preparation.mustBeIdle(made ? 1 : 0);
            if (!made) {
              throw new AssertionError("neither made nor cancelled");
            }
          } catch (IOException | StorageException cancelled) {
            preparation.mustBeIdle(0);
          }
          preparation.mustTake(0);
        });
  }

  /// Prepares one value at a time, in two steps. Its fields are plain on purpose: taking a value
  /// must make the writes of the preparing thread visible.
  private static final class Preparation {
    // Use a fixed name, because generated thread names differ from run to run.
    private final SegmentPreallocation<int[]> segmentPreallocation =
        new SegmentPreallocation<>(Thread.ofPlatform().daemon().name("prepare").factory());
    private boolean working;
    private boolean wrong;
    private int made;

    Preparation() {
      shared = this;
    }

    void begin(int number) {
      shared = segmentPreallocation;
      segmentPreallocation.begin(() -> make(number));
    }

    private int[] make(int number) {
      wrong |= working;
      working = true;
      int[] value = new int[2];
      try {
        for (int step = 0; step < 2; step++) {
          if (segmentPreallocation.isCancelled() || number < 0) {
            throw new IllegalStateException("cancelled, or broken");
          }
          value[step] = number;
        }
      } finally {
        working = false;
      }
      made++;
      return value;
    }

    /// Takes this value, or nothing if it is 0.
    void mustTake(int number) {
      try {
        Optional<int[]> taken = segmentPreallocation.take();
        int first = taken.map(value -> value[0]).orElse(0);
        int second = taken.map(value -> value[1]).orElse(0);
        if (first != number || second != number || working) {
          throw new AssertionError("took " + first + " and " + second + ", not " + number);
        }
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }

    void mustFail() {
      try {
        segmentPreallocation.take();
      } catch (IOException e) {
        return;
      }
      throw new AssertionError("the failure was not reported");
    }

    void mustBeIdle(int expected) {
      if (working || wrong || made != expected) {
        throw new AssertionError("made " + made + ", at work: " + working);
      }
    }
  }
}

package dengine.kv;

import dengine.fuzz.Meter;
import dengine.fuzz.Target;
import dengine.kv.lease.LeaseTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/// Reads the state of a key-value store from a snapshot, and writes the valid ones again: a state
/// has exactly one form.
public final class StateTarget implements Target {

  private static final long REVISION = 1000;
  private static final long TIME = 5000;

  /// The buffers for reading and writing.
  private static final int CONSTANT_BYTES = 200 << 10;

  @Override
  public String name() {
    return "state";
  }

  @Override
  public List<byte[]> seeds() {
    try {
      ByteArrayOutputStream none = new ByteArrayOutputStream();
      new StateOutput(none, REVISION, TIME).finish();
      ByteArrayOutputStream some = new ByteArrayOutputStream();
      StateOutput state = new StateOutput(some, REVISION, TIME);
      byte[] content = "a key and its value".getBytes(StandardCharsets.UTF_8);
      state.add(content, 0, 1, 0, 1, 1, 1, 0);
      state.add(content, 0, 5, 7, 3, 900, 12, 77_000);
      state.finish();
      ByteArrayOutputStream leased = new ByteArrayOutputStream();
      List<LeaseTable.Stored> leases =
          List.of(new LeaseTable.Stored(3, 1000, 5500), new LeaseTable.Stored(4, 1, 5001));
      StateOutput ending = new StateOutput(leased, REVISION, TIME, leases);
      ending.add(content, 0, 5, 7, 3, 900, 12, -3);
      ending.finish();
      return List.of(none.toByteArray(), some.toByteArray(), leased.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void decode(byte[] input, Meter meter) {
    meter.measure(
        input.length,
        CONSTANT_BYTES,
        () -> {
          try {
            ByteArrayOutputStream again = new ByteArrayOutputStream(input.length);
            StateInput in = new StateInput(new ByteArrayInputStream(input), REVISION, TIME);
            StateOutput out = new StateOutput(again, REVISION, TIME, List.copyOf(in.leases()));
            while (in.next()) {
              out.add(
                  in.content(),
                  0,
                  in.keyLength(),
                  in.valueLength(),
                  in.create(),
                  in.mod(),
                  in.version(),
                  in.deadline());
            }
            out.finish();
            if (!Arrays.equals(again.toByteArray(), input)) {
              throw new IllegalStateException("another form of the same state");
            }
          } catch (IOException e) {
            // The declared answer to malformed bytes.
          }
        });
  }
}

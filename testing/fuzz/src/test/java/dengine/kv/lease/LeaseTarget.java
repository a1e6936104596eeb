package dengine.kv.lease;

import dengine.api.LeaseRequest;
import dengine.fuzz.Meter;
import dengine.fuzz.Target;
import dengine.kv.MalformedCommandException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/// Decodes requests about leases, and encodes the valid ones again: each has exactly one form.
public final class LeaseTarget implements Target {

  private static final int CONSTANT_BYTES = 64 << 10;

  @Override
  public String name() {
    return "lease";
  }

  private static byte[] encode(LeaseRequest request) {
    return new LeaseCommand(request).encode();
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(
        encode(new LeaseRequest.Grant(7, Duration.ofSeconds(10))),
        encode(new LeaseRequest.Renew(List.of(1L, Long.MAX_VALUE))),
        encode(new LeaseRequest.Revoke(7)),
        encode(new LeaseRequest.Inspect(7)));
  }

  @Override
  public List<byte[]> large() {
    List<Long> all = LongStream.rangeClosed(1, LeaseRequest.MOST_RENEWED).boxed().toList();
    return List.of(encode(new LeaseRequest.Renew(all)));
  }

  @Override
  public void decode(byte[] input, Meter meter) {
    meter.measure(
        input.length,
        CONSTANT_BYTES,
        () -> {
          try {
            LeaseCommand command = LeaseCommand.decode(input);
            if (!Arrays.equals(command.encode(), input)) {
              throw new IllegalStateException("another form of " + command);
            }
          } catch (MalformedCommandException e) {
            // The declared answer to malformed bytes.
          }
        });
  }
}

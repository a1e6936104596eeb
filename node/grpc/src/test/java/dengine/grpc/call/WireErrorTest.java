package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClusterUnavailableException;
import dengine.api.ClusterVersionException;
import dengine.api.OutcomeUnknownException;
import dengine.api.ResultUnavailableException;
import dengine.proto.v1.Failure;
import org.junit.jupiter.api.Test;

/// Older clients ignore the flags, and must see what they saw before.
final class WireErrorTest {

  @Test
  void anUnavailableResultIsAnUnknownOutcomeWithAFlag() {
    Failure plain = WireError.of(new OutcomeUnknownException("why")).failure();

    assertThat(plain.getResultUnavailable()).isFalse();
    assertThat(WireError.of(new ResultUnavailableException("why")).failure())
        .isEqualTo(plain.toBuilder().setResultUnavailable(true).build());
  }

  @Test
  void anOldClusterVersionIsAnUnavailableClusterWithAFlag() {
    Failure plain = WireError.of(new ClusterUnavailableException("why")).failure();

    assertThat(plain.getClusterVersionTooOld()).isFalse();
    assertThat(WireError.of(new ClusterVersionException("why")).failure())
        .isEqualTo(plain.toBuilder().setClusterVersionTooOld(true).build());
  }
}

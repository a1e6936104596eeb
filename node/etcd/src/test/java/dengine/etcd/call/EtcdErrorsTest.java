package dengine.etcd.call;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClusterVersionException;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.UnreadResponses;
import io.grpc.Status;
import org.junit.jupiter.api.Test;

final class EtcdErrorsTest {

  private static Status withoutMemory(boolean read) {
    return EtcdErrors.of(UnreadResponses.outOfMemory(read, 1 << 20, 0, new RequestMemory()))
        .getStatus();
  }

  @Test
  void aCommandThatNeedsAHigherClusterVersionSaysSo() {
    Status status =
        EtcdErrors.of(new ClusterVersionException("leases need cluster version 2.2")).getStatus();

    assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(status.getDescription()).isEqualTo("etcdserver: leases need cluster version 2.2");
  }

  @Test
  void aWriteWhoseResponseDoesNotFitInMemoryIsNotReportedAsRejected() {
    assertThat(withoutMemory(true).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(withoutMemory(false).getCode()).isEqualTo(Status.Code.UNKNOWN);
    assertThat(withoutMemory(false).getDescription()).contains("was executed");
  }
}

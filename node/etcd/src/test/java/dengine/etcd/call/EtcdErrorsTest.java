package dengine.etcd.call;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.UnreadAnswers;
import io.grpc.Status;
import org.junit.jupiter.api.Test;

final class EtcdErrorsTest {

  private static Status withoutRoom(boolean read) {
    return EtcdErrors.of(UnreadAnswers.refusal(read, 1 << 20, 0, new RequestMemory())).getStatus();
  }

  @Test
  void aWriteWhoseAnswerHasNoRoomIsNotCalledRefused() {
    assertThat(withoutRoom(true).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(withoutRoom(false).getCode()).isEqualTo(Status.Code.UNKNOWN);
    assertThat(withoutRoom(false).getDescription()).contains("was carried out");
  }
}

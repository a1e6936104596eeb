package conduit.web;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.OutcomeUnknownException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/// The failures that a healthy node does not produce.
final class ErrorResponsesTest {

  @RestController
  record FailingController(RuntimeException failure) {
    @PostMapping("/")
    void fail() {
      throw failure;
    }
  }

  @Test
  void theStatusSaysWhetherARequestMayHaveTakenEffect() {
    assertThat(statusAfter(new ClusterUnavailableException("no leader"))).isEqualTo(503);
    assertThat(statusAfter(new ClosedException("shutting down"))).isEqualTo(503);
    assertThat(statusAfter(new Passwords.BusyException())).isEqualTo(429);
    assertThat(statusAfter(new OutcomeUnknownException("timed out"))).isEqualTo(504);
  }

  private static int statusAfter(RuntimeException failure) {
    return MockMvcTester.of(
            List.of(new FailingController(failure)),
            setup -> setup.setControllerAdvice(new ErrorResponses()).build())
        .post()
        .uri("/")
        .exchange()
        .getResponse()
        .getStatus();
  }
}

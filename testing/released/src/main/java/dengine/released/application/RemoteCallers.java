package dengine.released.application;

import dengine.proto.v1.ServiceGrpc;
import dengine.proto.v1.ServiceResponse;
import dengine.proto.v1.SubmitRequest;
import dengine.proto.v1.Ticket;
import dengine.released.support.Waiting;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.TimeUnit;

/// Submits commands with chosen tickets, so that a caller can repeat a command of an earlier run.
final class RemoteCallers {

  private final ManagedChannel channel;

  RemoteCallers(String address) {
    channel = Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
  }

  /// Returns the result as JSON, or says why there is none.
  String submit(long caller, long number, String command) {
    SubmitRequest request =
        SubmitRequest.newBuilder()
            .setCommand(command)
            .setTicket(Ticket.newBuilder().setCaller(caller).setNumber(number).setOldestPending(1))
            .build();
    ServiceResponse response =
        Waiting.await("a response of the service")
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(
                () ->
                    ServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(30, TimeUnit.SECONDS)
                        .submit(request),
                _ -> true);
    return switch (response.getOutcomeCase()) {
      case RESULT -> response.getResult();
      case REJECTED -> "rejected: " + response.getRejected();
      case FAILED -> "failed";
      default -> response.getOutcomeCase().name();
    };
  }
}

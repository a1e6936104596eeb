package dengine.grpc.service;

import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.grpc.call.ProtoValues;
import dengine.proto.v1.LeaseResult;
import java.time.Duration;
import java.util.List;

/// Converts lease requests and responses to and from protobuf messages.
final class LeaseMessages {

  private LeaseMessages() {}

  /// @throws InvalidRequestException for what this release does not know
  static LeaseRequest read(dengine.proto.v1.LeaseRequest message) {
    return switch (message.getRequestCase()) {
      case GRANT ->
          new LeaseRequest.Grant(
              message.getGrant().getId(),
              ProtoValues.ttl(Duration.ofMillis(message.getGrant().getTtlMs())));
      case RENEW -> new LeaseRequest.Renew(message.getRenew().getIdsList());
      case REVOKE -> new LeaseRequest.Revoke(message.getRevoke());
      case INSPECT -> new LeaseRequest.Inspect(message.getInspect());
      case LIST -> new LeaseRequest.ListAll();
      case REQUEST_NOT_SET ->
          throw new InvalidRequestException(
              "lease.request", "absent or unknown", "one that this server's release supports");
    };
  }

  static LeaseResult write(List<LeaseStatus> leases) {
    LeaseResult.Builder message = LeaseResult.newBuilder();
    for (LeaseStatus lease : leases) {
      message.addLeases(
          LeaseResult.Lease.newBuilder()
              .setId(lease.id())
              .setTtlMs(lease.timeToLive().toMillis())
              .setRemainingMs(lease.remaining().toMillis())
              .addAllKeys(lease.keys().stream().map(ProtoValues::byteString).toList()));
    }
    return message.build();
  }
}

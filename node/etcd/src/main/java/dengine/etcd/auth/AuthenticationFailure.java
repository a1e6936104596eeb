package dengine.etcd.auth;

import dengine.grpc.call.RequestHeaders;
import io.grpc.Metadata;
import io.grpc.Status;

/// etcd's errors for an unauthenticated caller. Its clients compare the texts.
public enum AuthenticationFailure {
  INVALID_TOKEN(Status.Code.UNAUTHENTICATED, "Unauthenticated", "invalid auth token"),
  NO_TOKEN(Status.Code.INVALID_ARGUMENT, "InvalidArgument", "user name is empty");

  private final Status.Code code;
  private final String codeInGo;
  private final String text;

  AuthenticationFailure(Status.Code code, String codeInGo, String text) {
    this.code = code;
    this.codeInGo = codeInGo;
    this.text = "etcdserver: " + text;
  }

  /// The one for a call with these headers.
  public static AuthenticationFailure of(Metadata headers) {
    return headers.containsKey(RequestHeaders.TOKEN) ? INVALID_TOKEN : NO_TOKEN;
  }

  /// As the end of a call.
  public Status status() {
    return code.toStatus().withDescription(text);
  }

  /// The error as it appears in the response to a watch request.
  public String cancelReason() {
    return "rpc error: code = " + codeInGo + " desc = " + text;
  }
}

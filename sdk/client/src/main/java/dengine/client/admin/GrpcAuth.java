package dengine.client.admin;

import com.google.protobuf.ByteString;
import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.Permission;
import dengine.api.Permission.Access;
import dengine.api.Role;
import dengine.api.User;
import dengine.proto.v1.AdminGrpc.AdminBlockingStub;
import dengine.proto.v1.AuthGrpc;
import dengine.proto.v1.AuthGrpc.AuthBlockingStub;
import dengine.proto.v1.AuthRole;
import dengine.proto.v1.ChangeUsersRequest;
import dengine.proto.v1.ListUsersRequest;
import dengine.proto.v1.ListUsersResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Implements user and role management over gRPC. Calls go to the leader.
record GrpcAuth(AdminRouting servers, Duration deadline) implements Auth {

  /// The stub for another service of the same server, with the same deadline.
  private static AuthBlockingStub auth(AdminBlockingStub server) {
    return AuthGrpc.newBlockingStub(server.getChannel())
        .withDeadline(server.getCallOptions().getDeadline());
  }

  private ListUsersResponse list() {
    return servers.change(
        deadline, server -> auth(server).listUsers(ListUsersRequest.getDefaultInstance()));
  }

  private void change(ChangeUsersRequest.Builder request) {
    var unused = servers.change(deadline, server -> auth(server).changeUsers(request.build()));
  }

  @Override
  public boolean isEnabled() {
    return list().getEnabled();
  }

  @Override
  public void enable() {
    change(ChangeUsersRequest.newBuilder().setEnable(true));
  }

  @Override
  public void disable() {
    change(ChangeUsersRequest.newBuilder().setEnable(false));
  }

  @Override
  public List<User> users() {
    return list().getUsersList().stream()
        .map(user -> new User(user.getName(), user.getRolesList(), user.getHasPassword()))
        .toList();
  }

  @Override
  public List<Role> roles() {
    return list().getRolesList().stream()
        .map(
            role ->
                new Role(
                    role.getName(),
                    role.getPermissionsList().stream().map(GrpcAuth::permission).toList()))
        .toList();
  }

  private static Permission permission(AuthRole.Permission one) {
    Access access =
        one.getRead() && one.getWrite()
            ? Access.READ_WRITE
            : one.getRead() ? Access.READ : Access.WRITE;
    Bytes keys = Bytes.wrap(one.getKeys().toByteArray());
    Bytes end = Bytes.wrap(one.getEnd().toByteArray());
    return one.hasEnd()
        ? new Permission(access, end.length() == 0 ? KeyRange.from(keys) : KeyRange.of(keys, end))
        : new Permission(access, keys, one.getPrefix());
  }

  @Override
  public void addUser(String name, Optional<char[]> password) {
    change(ChangeUsersRequest.newBuilder().setAddUser(password(name, password)));
  }

  @Override
  public void setPassword(String name, Optional<char[]> password) {
    change(ChangeUsersRequest.newBuilder().setSetPassword(password(name, password)));
  }

  private static ChangeUsersRequest.Password password(String name, Optional<char[]> password) {
    ChangeUsersRequest.Password.Builder message =
        ChangeUsersRequest.Password.newBuilder().setUser(name);
    password.ifPresent(secret -> message.setPassword(new String(secret)));
    return message.build();
  }

  @Override
  public void removeUser(String name) {
    change(ChangeUsersRequest.newBuilder().setRemoveUser(name));
  }

  @Override
  public void grant(String user, String role) {
    change(ChangeUsersRequest.newBuilder().setGrant(grantOf(user, role)));
  }

  @Override
  public void revoke(String user, String role) {
    change(ChangeUsersRequest.newBuilder().setRevoke(grantOf(user, role)));
  }

  private static ChangeUsersRequest.Grant grantOf(String user, String role) {
    return ChangeUsersRequest.Grant.newBuilder().setUser(user).setRole(role).build();
  }

  @Override
  public void putRole(Role role) {
    AuthRole.Builder message = AuthRole.newBuilder().setName(role.name());
    for (Permission one : role.permissions()) {
      AuthRole.Permission.Builder part =
          AuthRole.Permission.newBuilder()
              .setRead(one.access().reads())
              .setWrite(one.access().writes())
              .setKeys(ByteString.copyFrom(one.keys().toByteArray()))
              .setPrefix(one.prefix());
      if (!one.prefix() && !one.range().isOneKey()) {
        part.setEnd(ByteString.copyFrom(one.range().to().orElse(Bytes.EMPTY).toByteArray()));
      }
      message.addPermissions(part);
    }
    change(ChangeUsersRequest.newBuilder().setPutRole(message));
  }

  @Override
  public void removeRole(String name) {
    change(ChangeUsersRequest.newBuilder().setRemoveRole(name));
  }
}

package dengine.grpc.admin;

import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.Permission;
import dengine.api.Permission.Access;
import dengine.api.Role;
import dengine.api.User;
import dengine.grpc.call.ProtoValues;
import dengine.proto.v1.AuthRole;
import dengine.proto.v1.ChangeUsersRequest;
import dengine.proto.v1.ListUsersResponse;
import java.util.List;
import java.util.Optional;

/// Converts users and roles to and from protobuf messages.
final class AuthMessages {

  private AuthMessages() {}

  static ListUsersResponse list(Auth auth) {
    ListUsersResponse.Builder list = ListUsersResponse.newBuilder().setEnabled(auth.isEnabled());
    for (User user : auth.users()) {
      list.addUsers(
          ListUsersResponse.User.newBuilder()
              .setName(user.name())
              .addAllRoles(user.roles())
              .setHasPassword(user.hasPassword()));
    }
    for (Role role : auth.roles()) {
      AuthRole.Builder message = AuthRole.newBuilder().setName(role.name());
      role.permissions().forEach(one -> message.addPermissions(message(one)));
      list.addRoles(message);
    }
    return list.build();
  }

  private static AuthRole.Permission message(Permission one) {
    AuthRole.Permission.Builder message =
        AuthRole.Permission.newBuilder()
            .setRead(one.access().reads())
            .setWrite(one.access().writes())
            .setKeys(ProtoValues.byteString(one.keys()))
            .setPrefix(one.prefix());
    if (!one.prefix() && !one.range().isOneKey()) {
      message.setEnd(ProtoValues.byteString(one.range().to().orElse(Bytes.EMPTY)));
    }
    return message.build();
  }

  static void change(Auth auth, ChangeUsersRequest request) {
    switch (request.getChangeCase()) {
      case ENABLE -> {
        if (request.getEnable()) {
          auth.enable();
        } else {
          auth.disable();
        }
      }
      case ADD_USER -> auth.addUser(request.getAddUser().getUser(), password(request.getAddUser()));
      case SET_PASSWORD ->
          auth.setPassword(request.getSetPassword().getUser(), password(request.getSetPassword()));
      case REMOVE_USER -> auth.removeUser(request.getRemoveUser());
      case GRANT -> auth.grant(request.getGrant().getUser(), request.getGrant().getRole());
      case REVOKE -> auth.revoke(request.getRevoke().getUser(), request.getRevoke().getRole());
      case PUT_ROLE -> auth.putRole(role(request.getPutRole()));
      case REMOVE_ROLE -> auth.removeRole(request.getRemoveRole());
      case CHANGE_NOT_SET ->
          throw new InvalidRequestException(
              "change", "absent or unknown", "one that this server's release supports");
    }
  }

  private static Optional<char[]> password(ChangeUsersRequest.Password given) {
    return given.hasPassword() ? Optional.of(given.getPassword().toCharArray()) : Optional.empty();
  }

  private static Role role(AuthRole message) {
    List<Permission> permissions =
        message.getPermissionsList().stream().map(AuthMessages::permission).toList();
    return new Role(message.getName(), permissions);
  }

  private static Permission permission(AuthRole.Permission one) {
    if (!one.getRead() && !one.getWrite()) {
      throw new InvalidRequestException("permission", "nothing", "read, write or both");
    }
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
}

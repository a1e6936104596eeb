package dengine.cli.security;

import dengine.api.Auth;
import dengine.cli.context.CliCommand;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// Switches users on and off.
@Command(
    name = "auth",
    description = {
      "Decide whether clients have to sign in.",
      "First make a user with the role admin: 'user add root', 'user grant root admin'."
    })
public final class AuthCommand extends CliCommand {

  @Command(name = "status", description = "Show whether users have to sign in.")
  int status(@Mixin ConnectionOptions cluster) {
    boolean enabled = cluster.withAdmin(context, admin -> admin.auth().isEnabled());
    context.out().println(enabled ? "enabled" : "disabled");
    return ExitCode.OK;
  }

  @Command(name = "enable", description = "From now on all clients have to sign in.")
  int enable(@Mixin ConnectionOptions cluster) {
    return cluster.changeAuth(context, Auth::enable, "users have to sign in");
  }

  @Command(name = "disable", description = "From now on every client may do everything.")
  int disable(@Mixin ConnectionOptions cluster) {
    return cluster.changeAuth(
        context, Auth::disable, "nobody has to sign in; every client may do everything");
  }
}

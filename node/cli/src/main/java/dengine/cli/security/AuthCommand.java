package dengine.cli.security;

import dengine.api.Auth;
import dengine.cli.context.CliCommand;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// The `auth` command, which enables and disables authentication.
@Command(
    name = "auth",
    description = {
      "Enable or disable authentication.",
      "First create a user with the admin role: 'user add root', 'user grant root admin'."
    })
public final class AuthCommand extends CliCommand {

  @Command(name = "status", description = "Show whether authentication is enabled.")
  int status(@Mixin ConnectionOptions cluster) {
    boolean enabled = cluster.withAdmin(context, admin -> admin.auth().isEnabled());
    context.out().println(enabled ? "enabled" : "disabled");
    return ExitCode.OK;
  }

  @Command(name = "enable", description = "Require all clients to authenticate.")
  int enable(@Mixin ConnectionOptions cluster) {
    return cluster.changeAuth(context, Auth::enable, "authentication is enabled");
  }

  @Command(
      name = "disable",
      description = "Disable authentication, giving every client full access.")
  int disable(@Mixin ConnectionOptions cluster) {
    return cluster.changeAuth(
        context, Auth::disable, "authentication is disabled; every client has full access");
  }
}

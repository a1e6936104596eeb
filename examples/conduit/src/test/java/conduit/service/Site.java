package conduit.service;

import static org.assertj.core.api.Assertions.catchThrowableOfType;

import conduit.service.Articles.Publish;
import conduit.service.Users.Register;
import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.testkit.service.ServiceTester;
import java.util.List;

/// Runs the service on the test's thread, without a node. Time passes only when a test advances it.
abstract class Site {

  static final Window FIRST_PAGE = new Window(0, 20);

  final ServiceTester<Conduit, Mail> conduit = ServiceTester.of(Conduit.SERVICE);

  /// Returns the user's id.
  long register(String username) {
    return conduit.submit(new Register(username, username + "@example.com", "hash")).id();
  }

  /// Returns the article's slug.
  String publish(long author, String title, String... tags) {
    return conduit.submit(new Publish(author, title, "About", "Text", List.of(tags))).slug();
  }

  /// Submits a command that must be rejected, and describes the rejection.
  String rejectionOf(Command<?> command) {
    var rejected =
        catchThrowableOfType(CommandRejectedException.class, () -> conduit.submit(command));
    return rejected == null
        ? "accepted"
        : Rejection.subjectOf(rejected) + " " + rejected.getMessage();
  }
}

package v0_6_0;

import dengine.api.service.Command;
import dengine.embedded.EngineConfig;
import dengine.embedded.ServiceReplica;
import dengine.machine.Service;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import support.Expect;

/// A restore keeps a singleton, and evaluates the initializers of added fields although it cannot
/// call their class's constructor.
public final class RestoredFields {
  record Open(String owner) implements Command<Void> {}

  static final class FreePlan {
    static final FreePlan INSTANCE = new FreePlan();
  }

  static final class First {
    static final class Account {
      final String owner;
      final FreePlan plan = FreePlan.INSTANCE;

      Account(Open open) {
        owner = open.owner();
      }
    }

    final List<Account> accounts = new ArrayList<>();
  }

  static final class Second {
    static final class Account {
      final String owner;
      final FreePlan plan = FreePlan.INSTANCE;
      final List<String> notes = new ArrayList<>();
      Duration grace = Duration.ofDays(5);

      Account(Open open) {
        owner = open.owner();
      }
    }

    final List<Account> accounts = new ArrayList<>();
  }

  public static void main(String[] arguments) {
    EngineConfig config = EngineConfig.of(Path.of(arguments[0])).withDeadline(Expect.TIMEOUT);
    var first =
        Service.of("bank", First::new)
            .action(Open.class, (bank, open, at) -> bank.accounts.add(new First.Account(open)));
    var second =
        Service.of("bank", Second::new)
            .action(Open.class, (bank, open, at) -> bank.accounts.add(new Second.Account(open)))
            .version(2);
    try (var node = ServiceReplica.start(config, first)) {
      node.submit(new Open("ada"));
      node.admin().createSnapshot();
    }

    try (var node = ServiceReplica.start(config, second)) {
      Second.Account account = node.read(bank -> bank.accounts.getFirst());
      Expect.equal(account.owner, "ada");
      Expect.that(account.plan == FreePlan.INSTANCE, "the singleton is a copy");
      Expect.equal(account.notes, List.of());
      Expect.equal(account.grace, Duration.ofDays(5));
    }
  }
}

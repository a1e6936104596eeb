package v0_5_0;

import dengine.api.service.Command;
import dengine.embedded.EngineConfig;
import dengine.embedded.ServiceReplica;
import dengine.machine.Service;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import support.Expect;

/// Adds a field whose initializer uses another one, and opens the previous snapshot.
public final class ComputedField {
  record Open(String owner) implements Command<Void> {}

  static final class First {
    static final class Account {
      final String owner;

      Account(String owner) {
        this.owner = owner;
      }
    }

    final List<Account> accounts = new ArrayList<>();
  }

  static final class Second {
    static final class Account {
      final String owner;
      long credit = 500;
      long available = credit;

      Account(String owner) {
        this.owner = owner;
      }
    }

    final List<Account> accounts = new ArrayList<>();
  }

  public static void main(String[] arguments) {
    EngineConfig config = EngineConfig.of(Path.of(arguments[0])).withDeadline(Expect.TIMEOUT);
    var first =
        Service.of("bank", First::new)
            .action(
                Open.class, (bank, open, at) -> bank.accounts.add(new First.Account(open.owner())));
    var second =
        Service.of("bank", Second::new)
            .action(
                Open.class, (bank, open, at) -> bank.accounts.add(new Second.Account(open.owner())))
            .version(2);
    try (var node = ServiceReplica.start(config, first)) {
      node.submit(new Open("ada"));
      node.admin().createSnapshot();
    }

    try (var node = ServiceReplica.start(config, second)) {
      Second.Account account = node.read(bank -> bank.accounts.getFirst());
      Expect.equal(account.owner, "ada");
      Expect.equal(account.credit, 500L);
      Expect.equal(account.available, 500L);
    }
  }
}

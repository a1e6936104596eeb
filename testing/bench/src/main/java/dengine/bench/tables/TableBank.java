package dengine.bench.tables;

import dengine.api.service.Command;
import dengine.bench.tables.Accounts.Account;
import dengine.bench.tables.Accounts.Count;
import dengine.bench.tables.Accounts.Open;
import dengine.bench.tables.Accounts.Transfer;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.machine.Table;
import java.time.Duration;

/// The benchmarks' bank with tables.
record TableBank(Table<String, Account> accounts) {

  /// Uses the table as a queue: removes its first row, and adds one at its end.
  record Rotate() implements Command<Void> {}

  static final Service<TableBank, Void> SERVICE =
      Service.transactional("bank", TableBank.class)
          .action(Open.class, (bank, open, _) -> Accounts.open(open, bank.accounts::put))
          .command(Transfer.class, (bank, transfer, _) -> bank.transfer(transfer))
          .action(Rotate.class, (bank, _, context) -> bank.rotate(context.index()))
          .query(Count.class, (bank, _) -> bank.accounts.size())
          .timeLimit(Duration.ofMinutes(1));

  private long transfer(Transfer transfer) {
    accounts.update(transfer.to(), account -> account.plus(transfer.amount()));
    return accounts.update(transfer.from(), account -> account.plus(-transfer.amount())).balance();
  }

  private void rotate(long index) {
    Row<String, Account> first = accounts.rows().first().orElseThrow();
    accounts.remove(first.key());
    accounts.put("queued-" + (1_000_000_000_000_000L + index), first.value());
  }
}

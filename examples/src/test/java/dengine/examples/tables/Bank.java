package dengine.examples.tables;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.machine.Table;
import java.util.UUID;

/// The service of `docs/tables.md`.
record Bank(Table<String, Long> balances) {

  record Deposit(String account, long amount) implements Command<Long> {}

  record Transfer(String from, String to, long amount) implements Command<UUID> {}

  record Receipt(UUID id, Transfer transfer) {}

  static final Service<Bank, Receipt> SERVICE =
      Service.transactional("bank", Bank.class, Receipt.class)
          .command(Deposit.class, Bank::deposit)
          .command(Transfer.class, Bank::transfer);

  long deposit(Deposit deposit, Context<Receipt> context) {
    return balances.update(deposit.account(), 0L, balance -> balance + deposit.amount());
  }

  UUID transfer(Transfer transfer, Context<Receipt> context) {
    balances.update(transfer.to(), 0L, balance -> balance + transfer.amount());
    if (balances.update(transfer.from(), balance -> balance - transfer.amount()) < 0) {
      throw new CommandRejectedException("insufficient funds"); // both updates are discarded
    }
    var receipt = new Receipt(UUID.randomUUID(), transfer);
    context.publish(receipt);
    return receipt.id();
  }
}

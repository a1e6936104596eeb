package dengine.examples.bank;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/// A command for a [Bank]. Its bytes stay in the log, so later versions of the application must be
/// able to read them.
public sealed interface BankCommand {

  /// Adds money to an account.
  record Deposit(String account, long amount) implements BankCommand {}

  /// Moves money if the balance suffices.
  record Transfer(String from, String to, long amount) implements BankCommand {}

  /// The bytes for the log.
  default byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      switch (this) {
        case Deposit(String account, long amount) -> {
          out.writeByte(1);
          out.writeUTF(account);
          out.writeLong(amount);
        }
        case Transfer(String from, String to, long amount) -> {
          out.writeByte(2);
          out.writeUTF(from);
          out.writeUTF(to);
          out.writeLong(amount);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /// Decodes the bytes of [#encode]; empty for any others.
  static Optional<BankCommand> decode(byte[] bytes) {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    try {
      return switch (in.readByte()) {
        case 1 -> Optional.of(new Deposit(in.readUTF(), in.readLong()));
        case 2 -> Optional.of(new Transfer(in.readUTF(), in.readUTF(), in.readLong()));
        default -> Optional.empty();
      };
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}

package dengine.kv.access;

import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.Permission;
import dengine.api.Permission.Access;
import dengine.api.Role;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Encodes and decodes the access rules. `docs/internals/disk-formats.md` describes the format.
public final class RulesCodec {

  private static final int VERSION = 1;

  /// Written only if a permission is for a range that is neither a key nor a prefix.
  private static final int VERSION_WITH_RANGES = 2;

  // What a permission is for.
  private static final int KEY = 0;
  private static final int PREFIX = 1;
  private static final int RANGE = 2;

  private static final int LONGEST_SECRET = 1024;

  /// In the order of their codes, which are on disks.
  private static final List<Access> CODES = List.of(Access.READ, Access.WRITE, Access.READ_WRITE);

  private RulesCodec() {}

  /// The rules as the store keeps them.
  public static byte[] encode(AccessRules rules) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      boolean hasRanges =
          rules.roles().stream()
              .flatMap(role -> role.permissions().stream())
              .anyMatch(one -> extent(one) == RANGE);
      out.writeByte(hasRanges ? VERSION_WITH_RANGES : VERSION);
      out.writeBoolean(rules.isEnabled());
      writeBytes(out, rules.tokenKey());
      out.writeShort(rules.roles().size());
      for (Role role : rules.roles()) {
        out.writeUTF(role.name());
        out.writeShort(role.permissions().size());
        for (Permission one : role.permissions()) {
          write(out, one);
        }
      }
      out.writeShort(rules.accounts().size());
      for (Account account : rules.accounts()) {
        out.writeUTF(account.name());
        out.writeLong(account.generation());
        out.writeShort(account.roles().size());
        for (String role : account.roles()) {
          out.writeUTF(role);
        }
        out.writeInt(account.password().map(PasswordHash::iterations).orElse(0));
        if (account.password().isPresent()) {
          writeBytes(out, account.password().get().salt());
          writeBytes(out, account.password().get().hash());
        }
      }
    } catch (IOException impossible) {
      throw new IllegalStateException(impossible); // in memory
    }
    return bytes.toByteArray();
  }

  private static int extent(Permission one) {
    return one.range().isOneKey() ? KEY : one.prefix() ? PREFIX : RANGE;
  }

  private static void write(DataOutputStream out, Permission one) throws IOException {
    out.writeByte(CODES.indexOf(one.access()) + CODES.size() * extent(one));
    writeBytes(out, one.keys().toByteArray());
    if (extent(one) == RANGE) {
      writeBytes(out, one.range().to().orElse(Bytes.EMPTY).toByteArray());
    }
  }

  /// Reads what [#encode] has written.
  ///
  /// @throws IllegalArgumentException if these bytes are not valid rules
  public static AccessRules decode(byte[] encoded) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(encoded))) {
      int version = in.readUnsignedByte();
      if (version != VERSION && version != VERSION_WITH_RANGES) {
        throw new IOException("unsupported format version " + version + "; supported: 1 and 2");
      }
      boolean enabled = in.readBoolean();
      byte[] tokenKey = readBytes(in, LONGEST_SECRET);
      TreeMap<String, Role> roles = new TreeMap<>();
      for (int left = count(in, AccessRules.MAX_NAMES); left > 0; left--) {
        Role role = role(in);
        roles.put(role.name(), role);
      }
      TreeMap<String, Account> accounts = new TreeMap<>();
      for (int left = count(in, AccessRules.MAX_NAMES); left > 0; left--) {
        Account account = account(in);
        accounts.put(account.name(), account);
      }
      if (in.read() != -1) {
        throw new IOException("unexpected bytes after the end");
      }
      return new AccessRules(enabled, tokenKey, accounts, roles);
    } catch (IOException e) {
      throw new IllegalArgumentException("malformed access rules: " + e.getMessage(), e);
    }
  }

  private static Role role(DataInputStream in) throws IOException {
    String name = in.readUTF();
    List<Permission> permissions = new ArrayList<>();
    for (int left = count(in, AccessRules.MAX_PARTS); left > 0; left--) {
      permissions.add(permission(in));
    }
    return new Role(name, permissions);
  }

  private static Permission permission(DataInputStream in) throws IOException {
    int kind = in.readUnsignedByte();
    Bytes keys = Bytes.wrap(readBytes(in, 0xffff));
    KeyRange range =
        switch (kind / CODES.size()) {
          case KEY -> KeyRange.only(keys);
          case PREFIX -> KeyRange.prefix(keys);
          case RANGE -> {
            Bytes end = Bytes.wrap(readBytes(in, 0xffff));
            yield end.length() == 0 ? KeyRange.from(keys) : KeyRange.of(keys, end);
          }
          default -> throw new IOException("unknown kind of permission " + kind);
        };
    try {
      return new Permission(CODES.get(kind % CODES.size()), range);
    } catch (InvalidRequestException noKey) {
      throw new IOException("a permission with an invalid key range", noKey);
    }
  }

  private static Account account(DataInputStream in) throws IOException {
    String name = in.readUTF();
    long generation = in.readLong();
    List<String> roles = new ArrayList<>();
    for (int left = count(in, AccessRules.MAX_PARTS); left > 0; left--) {
      roles.add(in.readUTF());
    }
    int iterations = in.readInt();
    if (iterations < 0 || iterations > PasswordHash.MAX_ITERATIONS) {
      throw new IOException("a password with " + iterations + " iterations");
    }
    Optional<PasswordHash> password =
        iterations == 0
            ? Optional.empty()
            : Optional.of(
                new PasswordHash(
                    iterations, readBytes(in, LONGEST_SECRET), readBytes(in, LONGEST_SECRET)));
    return new Account(name, generation, roles, password);
  }

  private static int count(DataInputStream in, int max) throws IOException {
    int count = in.readUnsignedShort();
    if (count > max) {
      throw new IOException("a count of " + count + ", permitted: 0 to " + max);
    }
    return count;
  }

  private static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeShort(bytes.length);
    out.write(bytes);
  }

  private static byte[] readBytes(DataInputStream in, int max) throws IOException {
    int length = in.readUnsignedShort();
    if (length > max || length > in.available()) {
      throw new IOException(length + " bytes declared, which is not a valid length");
    }
    return in.readNBytes(length);
  }
}

package dengine.storage;

import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.StorageException;
import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import dengine.storage.file.Checksum;
import dengine.storage.file.FormatVersion;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The text file that names the owner of a data directory. It is written last when a directory is
/// set up, so where it exists, everything else does too. It is replaced as a whole when the initial
/// members are known, and before that at each start of a restored directory.
///
/// @param owner the node that the directory belongs to
/// @param incarnation the random number the directory was set up with, not 0
/// @param initialMembers the members the cluster was bootstrapped with
/// @param restored the members for which a backup was restored, until they have bootstrapped their
///     cluster
/// @param versioned whether the directory may hold a cluster version or a quarantine
record IdentityFile(
    Identity owner,
    long incarnation,
    Optional<Membership> initialMembers,
    Optional<Membership> restored,
    boolean versioned) {

  static final String NAME = "IDENTITY";
  static final String TEMPORARY = "IDENTITY.tmp";

  /// The format of a versioned directory. The file looks the same, but releases up to 0.2.0 reject
  /// the format number before they read anything else.
  private static final int VERSIONED_FORMAT = 3;

  /// Enough for some thousand members with their addresses.
  private static final int MAX_BYTES = 256 << 10;

  private static final Pattern FORM =
      Pattern.compile(
          "(d-engine data directory\nformat (\\d{1,9})\n.*)checksum ([0-9a-f]{8})\n",
          Pattern.DOTALL);
  private static final Pattern CONTENT =
      Pattern.compile(
          ".*\ncluster ([0-9a-f]{16})\nnode (\\d{1,9})\nincarnation ([0-9a-f]{16})\n"
              + "(?:founders ([0-9a-f]+)\n)?(?:restored ([0-9a-f]+)\n)?",
          Pattern.DOTALL);

  IdentityFile {
    if (incarnation == 0) {
      throw new IllegalArgumentException("the incarnation must not be 0");
    }
    if (initialMembers.isPresent() && restored.isPresent()) {
      throw new IllegalArgumentException(
          "an identity cannot have both initial members and restored members");
    }
  }

  /// The identity of a new directory, which is versioned if its members are.
  IdentityFile(
      Identity owner,
      long incarnation,
      Optional<Membership> initialMembers,
      Optional<Membership> restored) {
    this(
        owner,
        incarnation,
        initialMembers,
        restored,
        initialMembers
            .or(() -> restored)
            .filter(members -> !members.version().equals(ClusterVersion.OLDEST))
            .isPresent());
  }

  IdentityFile withFormatOfMembers() {
    return new IdentityFile(owner, incarnation, initialMembers, restored);
  }

  IdentityFile withVersioned(boolean now) {
    return new IdentityFile(owner, incarnation, initialMembers, restored, now);
  }

  /// Reads the identity of a directory; the file must exist.
  ///
  /// @throws StorageException.Corrupt when it is not what was written
  /// @throws StorageException.ForeignFormat when another version wrote it
  static IdentityFile read(Disk disk, Path directory) {
    Path path = directory.resolve(NAME);
    byte[] bytes = SmallFiles.read(disk, path, MAX_BYTES);
    return decode(path, new String(bytes, StandardCharsets.ISO_8859_1));
  }

  /// Replaces the identity atomically and durably: a crash leaves the old one or the new one.
  void write(Disk disk, Path directory) {
    byte[] bytes = encode().getBytes(StandardCharsets.ISO_8859_1);
    if (bytes.length > MAX_BYTES) {
      throw new IllegalArgumentException(
          "the initial members take " + bytes.length + " bytes, but the maximum is " + MAX_BYTES);
    }
    SmallFiles.replace(disk, directory, NAME, TEMPORARY, bytes);
  }

  private String encode() {
    String text =
        String.format(
            Locale.ROOT,
            "d-engine data directory\nformat %d\ncluster %016x\nnode %d\nincarnation %016x\n",
            versioned ? VERSIONED_FORMAT : FormatVersion.CURRENT,
            owner.clusterId(),
            owner.nodeId(),
            incarnation);
    text += line("founders", initialMembers) + line("restored", restored);
    return text + String.format(Locale.ROOT, "checksum %08x\n", checksum(text));
  }

  private static String line(String name, Optional<Membership> members) {
    return members.map(it -> name + " " + HexFormat.of().formatHex(it.encode()) + "\n").orElse("");
  }

  private static Optional<Membership> members(@Nullable String hex) {
    return Optional.ofNullable(hex).map(it -> Membership.decode(HexFormat.of().parseHex(it)));
  }

  private static IdentityFile decode(Path path, String text) {
    Matcher form = FORM.matcher(text);
    if (!form.matches()
        || !form.group(3).equals(String.format(Locale.ROOT, "%08x", checksum(form.group(1))))) {
      throw new StorageException.Corrupt(path, 0, "the checksum does not match");
    }
    int format = Integer.parseInt(form.group(2));
    if (format != FormatVersion.CURRENT && format != VERSIONED_FORMAT) {
      throw new StorageException.ForeignFormat(
          path, "" + format, FormatVersion.CURRENT + " and " + VERSIONED_FORMAT);
    }
    Matcher content = CONTENT.matcher(form.group(1));
    if (!content.matches()) {
      throw new StorageException.Corrupt(path, 0, "cluster, node or incarnation is missing");
    }
    try {
      return new IdentityFile(
          new Identity(
              Long.parseUnsignedLong(content.group(1), 16), Integer.parseInt(content.group(2))),
          Long.parseUnsignedLong(content.group(3), 16),
          members(content.group(4)),
          members(content.group(5)),
          format == VERSIONED_FORMAT);
    } catch (IllegalArgumentException e) {
      throw new StorageException.Corrupt(path, 0, "the identity is invalid: " + e.getMessage());
    }
  }

  private static int checksum(String text) {
    ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
    return new Checksum().of(0, 0, bytes, 0, bytes.limit());
  }
}

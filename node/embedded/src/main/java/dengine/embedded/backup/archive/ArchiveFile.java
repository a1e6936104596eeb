package dengine.embedded.backup.archive;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An immutable file of an archive, as its name `TIME-LASTINDEX-BYTES.arc` describes it.
///
/// @param time when it was published. It increases from file to file, even if the clock does not
/// @param bytes its size, which distinguishes an unfinished copy from a corrupt file
public record ArchiveFile(Instant time, long lastIndex, int bytes) {
  private static final Pattern NAME = Pattern.compile("([0-9T.]+Z)-(\\d{1,18})-(\\d{1,8})\\.arc");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /// Empty for any other name, such as that of a file which rsync is still writing.
  public static Optional<ArchiveFile> parse(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      var file =
          new ArchiveFile(
              TIME.parse(parts.group(1), Instant::from),
              Long.parseLong(parts.group(2)),
              Integer.parseInt(parts.group(3)));
      return Optional.of(file).filter(it -> it.name().equals(name));
    } catch (DateTimeParseException foreign) {
      return Optional.empty();
    }
  }

  public String name() {
    return TIME.format(time) + "-" + lastIndex + "-" + bytes + ".arc";
  }
}

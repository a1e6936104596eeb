package dengine.cli.output;

import java.util.List;
import java.util.Locale;

/// Formats numbers of bytes for people.
public final class Sizes {
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");

  private Sizes() {}

  /// For example, `1.5 MiB`.
  public static String of(long bytes) {
    int power = Math.clamp((63 - Long.numberOfLeadingZeros(bytes)) / 10, 0, UNITS.size() - 1);
    return power == 0
        ? bytes + " B"
        : String.format(Locale.ROOT, "%.1f %s", bytes / Math.pow(1024, power), UNITS.get(power));
  }

  /// Marks an estimate as such.
  public static String of(long bytes, boolean isEstimate) {
    return (isEstimate ? "about " : "") + of(bytes);
  }
}

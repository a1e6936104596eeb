package dengine.api.spi;

/// Checks the components of options.
public final class Arguments {
  private Arguments() {}

  /// Throws an [IllegalArgumentException] with the permitted range, unless the check holds.
  public static void require(boolean holds, String name, Object value, String range) {
    if (!holds) {
      throw new IllegalArgumentException(name + " = " + value + ", permitted: " + range);
    }
  }
}

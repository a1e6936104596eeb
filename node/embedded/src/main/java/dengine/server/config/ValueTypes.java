package dengine.server.config;

import dengine.engine.spi.Placement;
import dengine.server.config.ValueType.InvalidValue;
import dengine.server.config.ValueType.Parser;
import dengine.server.config.check.PathMistakes;
import dengine.tls.TlsMode;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.tomlj.TomlArray;

/// The plain value types of settings. [UnitValues] has durations and sizes, [InitialCluster] the
/// list of members.
final class ValueTypes {

  /// A boolean.
  static final ValueType<Boolean> FLAG =
      new ValueType<>("true or false", ValueTypes::parseFlag, String::valueOf);

  /// YAML reads an unquoted `off` as `false`, which Spring and Compose then pass on.
  static final ValueType<TlsMode> TLS_MODE =
      withFalseFor(
          TlsMode.OFF,
          choice(
              Map.of(
                  TlsMode.OFF, "off",
                  TlsMode.ACCEPT, "accept",
                  TlsMode.PREFER, "prefer",
                  TlsMode.REQUIRE, "require")));

  /// Several addresses: an array in a file, or one text with commas.
  static final ValueType<List<HostPort>> ADDRESSES =
      list(
          "an array of \"host:port\", or \"host:port,host:port\"", address(1)::parse, "no address");

  /// Several names: an array in a file, or one text with commas.
  static final ValueType<List<String>> NAMES =
      list("an array of names, or \"name,name\"", ValueType::text, "no name");

  /// A directory; a relative path starts at the working directory of the server.
  static final ValueType<Path> DIRECTORY =
      new ValueType<>(
          "a path that exists or can be created", ValueTypes::parsePath, ValueType::quoted);

  /// A file that is read; a relative path starts at the working directory of the server.
  static final ValueType<Path> EXISTING_FILE =
      new ValueType<>("the path of a readable file", ValueTypes::parseFile, ValueType::quoted);

  /// An id of 64 bits in hexadecimal, not 0.
  static final ValueType<Long> HEX_ID =
      new ValueType<>(
          "1 to 16 hexadecimal digits in quotes, not 0, for example \"c0ffee\"",
          ValueTypes::parseHexId,
          id -> ValueType.quoted(Long.toHexString(id)));

  /// The name of a failure domain.
  static final ValueType<String> ZONE =
      new ValueType<>(
          "up to 63 letters, digits, dots, hyphens or underscores",
          ValueTypes::parseZone,
          ValueType::quoted);

  private ValueTypes() {}

  private static String parseZone(Object raw) throws InvalidValue {
    String zone = raw instanceof Long number ? number.toString() : ValueType.text(raw);
    if (!Placement.isZone(zone)) {
      throw new InvalidValue("");
    }
    return zone;
  }

  /// A whole number of 32 bits.
  static ValueType<Integer> wholeNumber(int min, int max) {
    ValueType<Long> wide = longNumber(min, max);
    return new ValueType<>(wide.permitted(), raw -> wide.parse(raw).intValue(), String::valueOf);
  }

  /// A whole number of 64 bits.
  static ValueType<Long> longNumber(long min, long max) {
    return new ValueType<>(
        "a whole number from " + min + " to " + max,
        raw -> ValueType.within(parseLong(raw), min, max),
        String::valueOf);
  }

  private static long parseLong(Object raw) throws InvalidValue {
    try {
      return raw instanceof Long number ? number : Long.parseLong(ValueType.text(raw));
    } catch (NumberFormatException e) {
      throw new InvalidValue("not a whole number");
    }
  }

  /// A fraction from `min` to below `below`.
  static ValueType<Double> fraction(double min, double below) {
    return new ValueType<>(
        "a number from " + min + " to below " + below,
        raw -> parseFraction(raw, min, below),
        String::valueOf);
  }

  private static double parseFraction(Object raw, double min, double below) throws InvalidValue {
    double number;
    try {
      number =
          raw instanceof Number given
              ? given.doubleValue()
              : Double.parseDouble(ValueType.text(raw));
    } catch (NumberFormatException e) {
      throw new InvalidValue("not a number");
    }
    if (!(number >= min && number < below)) {
      throw new InvalidValue("out of range");
    }
    return number;
  }

  private static boolean parseFlag(Object raw) throws InvalidValue {
    if (raw instanceof Boolean given) {
      return given;
    }
    return switch (ValueType.text(raw).toLowerCase(Locale.ROOT)) {
      case "true" -> true;
      case "false" -> false;
      default -> throw new InvalidValue("");
    };
  }

  private static <T> ValueType<T> withFalseFor(T value, ValueType<T> type) {
    return new ValueType<>(
        type.permitted(),
        raw -> raw.toString().strip().equalsIgnoreCase("false") ? value : type.parse(raw),
        type.writer());
  }

  /// One of several names, in upper or lower case.
  static <E extends Enum<E>> ValueType<E> choice(Map<E, String> names) {
    Map<E, String> ordered = new EnumMap<>(names);
    return new ValueType<>(
        ordered.values().stream().map(ValueType::quoted).collect(Collectors.joining(", ")),
        raw -> parseChoice(raw, ordered),
        value -> ValueType.quoted(ordered.getOrDefault(value, value.name())));
  }

  private static <E> E parseChoice(Object raw, Map<E, String> names) throws InvalidValue {
    String given = ValueType.text(raw);
    for (Map.Entry<E, String> name : names.entrySet()) {
      if (name.getValue().equalsIgnoreCase(given)) {
        return name.getKey();
      }
    }
    throw new InvalidValue("");
  }

  /// An address `host:port`.
  static ValueType<HostPort> address(int minPort) {
    return new ValueType<>(
        "host:port with a port from " + minPort + " to 65535, for example \"127.0.0.1:9081\"",
        raw -> parseAddress(raw, minPort),
        ValueType::quoted);
  }

  private static HostPort parseAddress(Object raw, int minPort) throws InvalidValue {
    HostPort parsed;
    try {
      parsed = HostPort.parse(ValueType.text(raw));
    } catch (IllegalArgumentException e) {
      throw new InvalidValue(String.valueOf(e.getMessage()));
    }
    if (parsed.port() < minPort) {
      throw new InvalidValue("port " + parsed.port() + " is out of range");
    }
    return parsed;
  }

  /// @param missing the error for an empty list or an empty element
  private static <T> ValueType<List<T>> list(String permitted, Parser<T> element, String missing) {
    return new ValueType<>(
        permitted,
        raw -> {
          List<T> elements = new ArrayList<>();
          for (Object one :
              raw instanceof TomlArray array ? array.toList() : ValueType.parts(raw)) {
            elements.add(element.parse(one));
          }
          if (elements.isEmpty() || elements.stream().anyMatch(""::equals)) {
            throw new InvalidValue(missing);
          }
          return elements;
        },
        all -> all.stream().map(ValueType::quoted).collect(Collectors.joining(", ", "[", "]")));
  }

  private static Path parsePath(Object raw) throws InvalidValue {
    String given = ValueType.text(raw);
    if (given.isBlank()) {
      throw new InvalidValue("empty");
    }
    try {
      return Path.of(given);
    } catch (InvalidPathException e) {
      throw new InvalidValue(e.getReason());
    }
  }

  private static Path parseFile(Object raw) throws InvalidValue {
    Path path = parsePath(raw);
    if (!Files.isReadable(path) || Files.isDirectory(path)) {
      String hint = PathMistakes.inSpelling(path).map(mistake -> ": " + mistake).orElse("");
      String place = path.isAbsolute() ? "" : " at " + path.toAbsolutePath();
      throw new InvalidValue(
          Files.exists(path) ? "not a readable file" : "no such file" + place + hint);
    }
    return path;
  }

  private static long parseHexId(Object raw) throws InvalidValue {
    long number;
    try {
      number = raw instanceof Long given ? given : Long.parseUnsignedLong(ValueType.text(raw), 16);
    } catch (NumberFormatException e) {
      throw new InvalidValue("not hexadecimal");
    }
    if (number == 0) {
      throw new InvalidValue("0 is reserved");
    }
    return number;
  }
}

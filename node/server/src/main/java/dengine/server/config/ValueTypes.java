package dengine.server.config;

import dengine.server.config.ValueType.InvalidValue;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.tomlj.TomlArray;

/// The plain value types of settings. [UnitValues] has durations and sizes, [InitialCluster] the
/// list of members.
final class ValueTypes {

  private ValueTypes() {}

  /// A whole number of 32 bits.
  record WholeNumber(int min, int max) implements ValueType<Integer> {
    @Override
    public Integer parse(Object raw) throws InvalidValue {
      long number = ValueType.wholeNumber(raw);
      if (number < min || number > max) {
        throw new InvalidValue("out of range");
      }
      return (int) number;
    }

    @Override
    public String permitted() {
      return "a whole number from " + min + " to " + max;
    }

    @Override
    public String toml(Integer value) {
      return value.toString();
    }
  }

  /// A whole number of 64 bits.
  record LongNumber(long min, long max) implements ValueType<Long> {
    @Override
    public Long parse(Object raw) throws InvalidValue {
      long number = ValueType.wholeNumber(raw);
      if (number < min || number > max) {
        throw new InvalidValue("out of range");
      }
      return number;
    }

    @Override
    public String permitted() {
      return "a whole number from " + min + " to " + max;
    }

    @Override
    public String toml(Long value) {
      return value.toString();
    }
  }

  /// A fraction from `min` to below `below`.
  record Fraction(double min, double below) implements ValueType<Double> {
    @Override
    public Double parse(Object raw) throws InvalidValue {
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

    @Override
    public String permitted() {
      return "a number from " + min + " to below " + below;
    }

    @Override
    public String toml(Double value) {
      return value.toString();
    }
  }

  /// A boolean.
  record TrueOrFalse() implements ValueType<Boolean> {
    @Override
    public Boolean parse(Object raw) throws InvalidValue {
      if (raw instanceof Boolean given) {
        return given;
      }
      return switch (ValueType.text(raw).toLowerCase(Locale.ROOT)) {
        case "true" -> true;
        case "false" -> false;
        default -> throw new InvalidValue("");
      };
    }

    @Override
    public String permitted() {
      return "true or false";
    }

    @Override
    public String toml(Boolean value) {
      return value.toString();
    }
  }

  /// One of several names, in upper or lower case.
  record Choice<E extends Enum<E>>(Map<E, String> names) implements ValueType<E> {
    @Override
    public E parse(Object raw) throws InvalidValue {
      String given = ValueType.text(raw);
      for (Map.Entry<E, String> name : names.entrySet()) {
        if (name.getValue().equalsIgnoreCase(given)) {
          return name.getKey();
        }
      }
      throw new InvalidValue("");
    }

    @Override
    public String permitted() {
      return names.values().stream().map(ValueType::quoted).collect(Collectors.joining(", "));
    }

    @Override
    public String toml(E value) {
      return ValueType.quoted(names.getOrDefault(value, value.name()));
    }
  }

  /// An address `host:port`.
  record Address(int minPort) implements ValueType<HostPort> {
    @Override
    public HostPort parse(Object raw) throws InvalidValue {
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

    @Override
    public String permitted() {
      return "host:port with a port from " + minPort + " to 65535, for example \"127.0.0.1:9081\"";
    }

    @Override
    public String toml(HostPort value) {
      return ValueType.quoted(value.toString());
    }
  }

  /// Several addresses: an array in a file, or one text with commas.
  record AddressList() implements ValueType<List<HostPort>> {

    private static final Address ADDRESS = new Address(1);

    @Override
    public List<HostPort> parse(Object raw) throws InvalidValue {
      List<HostPort> addresses = new ArrayList<>();
      if (raw instanceof TomlArray array) {
        for (int i = 0; i < array.size(); i++) {
          addresses.add(ADDRESS.parse(array.get(i)));
        }
      } else {
        for (String part : ValueType.parts(raw)) {
          addresses.add(ADDRESS.parse(part));
        }
      }
      if (addresses.isEmpty()) {
        throw new InvalidValue("no address");
      }
      return addresses;
    }

    @Override
    public String permitted() {
      return "an array of \"host:port\", or \"host:port,host:port\"";
    }

    @Override
    public String toml(List<HostPort> value) {
      return value.stream()
          .map(address -> ValueType.quoted(address.toString()))
          .collect(Collectors.joining(", ", "[", "]"));
    }
  }

  /// A directory; a relative path starts at the working directory of the server.
  record Folder() implements ValueType<Path> {
    @Override
    public Path parse(Object raw) throws InvalidValue {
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

    @Override
    public String permitted() {
      return "the path of a folder that exists or can be created";
    }

    @Override
    public String toml(Path value) {
      return ValueType.quoted(value.toString());
    }
  }

  /// A file that is read; a relative path starts at the working directory of the server.
  record ExistingFile() implements ValueType<Path> {
    @Override
    public Path parse(Object raw) throws InvalidValue {
      Path path = new Folder().parse(raw);
      if (!Files.isReadable(path) || Files.isDirectory(path)) {
        throw new InvalidValue(Files.exists(path) ? "not a readable file" : "no such file");
      }
      return path;
    }

    @Override
    public String permitted() {
      return "the path of a file that this user may read";
    }

    @Override
    public String toml(Path value) {
      return ValueType.quoted(value.toString());
    }
  }

  /// Several names: an array in a file, or one text with commas.
  record Names() implements ValueType<List<String>> {
    @Override
    public List<String> parse(Object raw) throws InvalidValue {
      List<String> names = new ArrayList<>();
      if (raw instanceof TomlArray array) {
        for (int i = 0; i < array.size(); i++) {
          names.add(ValueType.text(array.get(i)).strip());
        }
      } else {
        names.addAll(ValueType.parts(raw));
      }
      if (names.isEmpty() || names.contains("")) {
        throw new InvalidValue("no name");
      }
      return names;
    }

    @Override
    public String permitted() {
      return "an array of names, or \"name,name\"";
    }

    @Override
    public String toml(List<String> value) {
      return value.stream().map(ValueType::quoted).collect(Collectors.joining(", ", "[", "]"));
    }
  }

  /// An id of 64 bits in hexadecimal, not 0.
  record HexId() implements ValueType<Long> {
    @Override
    public Long parse(Object raw) throws InvalidValue {
      long number;
      try {
        number =
            raw instanceof Long given ? given : Long.parseUnsignedLong(ValueType.text(raw), 16);
      } catch (NumberFormatException e) {
        throw new InvalidValue("not hexadecimal");
      }
      if (number == 0) {
        throw new InvalidValue("0 means none");
      }
      return number;
    }

    @Override
    public String permitted() {
      return "1 to 16 hexadecimal digits in quotes, not 0, for example \"c0ffee\"";
    }

    @Override
    public String toml(Long value) {
      return ValueType.quoted(Long.toHexString(value));
    }
  }
}

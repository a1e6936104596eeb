package dengine.server.config;

import dengine.server.config.ValueType.InvalidValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tomlj.TomlArray;
import org.tomlj.TomlPosition;
import org.tomlj.TomlTable;

/// The value type of the initial members: an array of tables in a file, or a single string in the
/// environment and on the command line, `1=host:port,2=host:port,3=host:port:learner`.
final class InitialCluster {

  static final ValueType<List<ClusterMember>> TYPE =
      new ValueType<>(
          "an array of { id, address, role, status }, or \"1=host:port,2=host:port:learner\","
              + " with distinct ids and addresses",
          InitialCluster::parse,
          InitialCluster::toml);

  private static final ValueType<HostPort> ADDRESS = ValueTypes.address(1);
  private static final ValueType<Integer> ID = ValueTypes.wholeNumber(1, Integer.MAX_VALUE);
  private static final Set<String> KEYS = Set.of("id", "address", "role", "status", "name");
  private static final String LEARNER_SUFFIX = ":learner";

  // The numbers of the original: 1 follower, 2 candidate, 3 leader, 4 learner. The first three all
  // mean a voter here.
  private static final long ROLE_LEARNER = 4;
  private static final long LAST_STATUS = 3;

  private InitialCluster() {}

  private static List<ClusterMember> parse(Object raw) throws InvalidValue {
    List<ClusterMember> members =
        raw instanceof TomlArray array ? fromTables(array) : fromText(ValueType.text(raw));
    if (members.isEmpty()) {
      throw new InvalidValue("no members");
    }
    checkDistinct(members);
    return members;
  }

  private static String toml(List<ClusterMember> value) {
    return value.stream()
        .map(
            member ->
                "{ id = "
                    + member.id()
                    + ", address = "
                    + ValueType.quoted(member.address())
                    + ", role = "
                    + (member.learner() ? "\"learner\"" : "\"voter\"")
                    + " }")
        .collect(Collectors.joining(", ", "[", "]"));
  }

  /// The form for the environment and the command line.
  static String text(List<ClusterMember> members) {
    return members.stream()
        .map(m -> m.id() + "=" + m.address() + (m.learner() ? LEARNER_SUFFIX : ""))
        .collect(Collectors.joining(","));
  }

  private static List<ClusterMember> fromText(String text) throws InvalidValue {
    List<ClusterMember> members = new ArrayList<>();
    for (String part : ValueType.parts(text)) {
      int equals = part.indexOf('=');
      if (equals < 0) {
        throw new InvalidValue("\"" + part.strip() + "\" is not id=host:port");
      }
      String address = part.substring(equals + 1).strip();
      boolean learner = address.endsWith(LEARNER_SUFFIX);
      members.add(
          new ClusterMember(
              ID.parse(part.substring(0, equals)),
              ADDRESS.parse(
                  learner
                      ? address.substring(0, address.length() - LEARNER_SUFFIX.length())
                      : address),
              learner));
    }
    return members;
  }

  private static List<ClusterMember> fromTables(TomlArray array) throws InvalidValue {
    List<ClusterMember> members = new ArrayList<>();
    for (int i = 0; i < array.size(); i++) {
      if (!(array.get(i) instanceof TomlTable table)) {
        throw new InvalidValue(at(array.inputPositionOf(i)) + "not a table");
      }
      members.add(fromTable(table, array.inputPositionOf(i)));
    }
    return members;
  }

  private static ClusterMember fromTable(TomlTable table, TomlPosition position)
      throws InvalidValue {
    for (String key : table.keySet()) {
      if (!KEYS.contains(key)) {
        throw new InvalidValue(
            at(table.inputPositionOf(List.of(key)))
                + "unknown key "
                + key
                + UnknownKeys.similar(key, KEYS));
      }
    }
    checkStatus(table);
    return new ClusterMember(
        required(table, "id", position, ID),
        required(table, "address", position, ADDRESS),
        isLearner(table));
  }

  private static <T> T required(
      TomlTable table, String key, TomlPosition position, ValueType<T> valueType)
      throws InvalidValue {
    Object value = table.get(List.of(key));
    if (value == null) {
      throw new InvalidValue(at(position) + "a member has no " + key);
    }
    try {
      return valueType.parse(value);
    } catch (InvalidValue e) {
      throw new InvalidValue(
          at(table.inputPositionOf(List.of(key)))
              + key
              + " = "
              + value
              + ": "
              + e.reason()
              + " ("
              + valueType.permitted()
              + ")");
    }
  }

  private static boolean isLearner(TomlTable table) throws InvalidValue {
    Object role = table.get(List.of("role"));
    return switch (role) {
      case null -> false;
      case Long number when number >= 1 && number <= ROLE_LEARNER -> number == ROLE_LEARNER;
      case String name when name.toLowerCase(Locale.ROOT).equals("voter") -> false;
      case String name when name.toLowerCase(Locale.ROOT).equals("learner") -> true;
      default ->
          throw new InvalidValue(
              at(table.inputPositionOf(List.of("role")))
                  + "role = "
                  + role
                  + ": permitted values are \"voter\", \"learner\", and the original's"
                  + " 1 to 3 (voter) and 4 (learner)");
    };
  }

  private static void checkStatus(TomlTable table) throws InvalidValue {
    Object status = table.get(List.of("status"));
    boolean fits =
        status == null || (status instanceof Long number && number >= 1 && number <= LAST_STATUS);
    if (!fits) {
      throw new InvalidValue(
          at(table.inputPositionOf(List.of("status")))
              + "status = "
              + status
              + ": permitted values are 1 (promotable), 2 (read-only), 3 (active)");
    }
  }

  private static void checkDistinct(List<ClusterMember> members) throws InvalidValue {
    for (int i = 0; i < members.size(); i++) {
      for (ClusterMember other : members.subList(0, i)) {
        if (members.get(i).id() == other.id()) {
          throw new InvalidValue("two members with id " + other.id());
        }
        if (members.get(i).address().equals(other.address())) {
          throw new InvalidValue("two members at " + other.address());
        }
      }
    }
  }

  private static String at(@Nullable TomlPosition position) {
    return position == null
        ? ""
        : "line " + position.line() + ", column " + position.column() + ": ";
  }
}

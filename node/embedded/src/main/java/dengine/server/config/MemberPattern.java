package dengine.server.config;

import dengine.server.config.ValueType.InvalidValue;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// The members of a cluster whose host names differ only in a number, as the pods of a StatefulSet
/// do. With a pattern, all members have the same configuration.
///
/// @param address `host:port`, with `{ordinal}` once in the host
/// @param initialSize the number of members that bootstrap the cluster
/// @param firstOrdinal the ordinal of the member that has id 1
public record MemberPattern(String address, int initialSize, int firstOrdinal) {

  /// A second cluster can form only if all initial members lose their disks, so there must be
  /// several.
  static final int MIN_SIZE = 3;

  static final int MAX_SIZE = 9;

  static final String ORDINAL = "{ordinal}";
  private static final String NUMBER = "(0|[1-9][0-9]{0,8})";

  static final ValueType<String> TYPE =
      new ValueType<>(
          "host:port with {ordinal} once in the host, for example \"app-{ordinal}.app:9081\"",
          MemberPattern::parse,
          ValueType::quoted);

  private static String parse(Object raw) throws InvalidValue {
    String text = ValueType.text(raw);
    String sample = text.replace(ORDINAL, "1");
    if (sample.contains("{") || sample.contains("}") || sample.contains("$")) {
      throw new InvalidValue("the only placeholder is " + ORDINAL);
    }
    var unused = ValueTypes.address(1).parse(sample);
    int at = text.indexOf(ORDINAL);
    if (at < 0 || at != text.lastIndexOf(ORDINAL) || at > text.lastIndexOf(':')) {
      throw new InvalidValue("");
    }
    return text;
  }

  /// The address of the member with this id.
  public HostPort addressOf(int id) {
    return HostPort.parse(address.replace(ORDINAL, Long.toString(id - 1L + firstOrdinal)));
  }

  /// The members that bootstrap the cluster.
  public List<ClusterMember> initialMembers() {
    return IntStream.rangeClosed(1, initialSize)
        .mapToObj(id -> new ClusterMember(id, addressOf(id), false))
        .toList();
  }

  /// The id of the member with this host name; empty if the name is not a member's. Only the part
  /// before the first dot counts. It must match that part of the pattern, so that a random suffix
  /// is not mistaken for an ordinal. If the ordinal is in another part or in an IP address, the
  /// name only has to end in a number.
  OptionalInt idOf(String hostName) {
    String label = firstLabel(address.substring(0, address.lastIndexOf(':')));
    int at = label.indexOf(ORDINAL);
    String expected =
        at < 0 || label.startsWith("[")
            ? "(?:.*[^0-9])?0*" + NUMBER
            : Pattern.quote(label.substring(0, at))
                + NUMBER
                + Pattern.quote(label.substring(at + ORDINAL.length()));
    Matcher name = Pattern.compile(expected).matcher(firstLabel(hostName));
    int id = name.matches() ? Integer.parseInt(name.group(1)) - firstOrdinal + 1 : 0;
    return id >= 1 ? OptionalInt.of(id) : OptionalInt.empty();
  }

  private static String firstLabel(String host) {
    int dot = host.indexOf('.');
    return (dot < 0 ? host : host.substring(0, dot)).toLowerCase(Locale.ROOT);
  }
}

package dengine.json;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A record, or in state also a class with fields, as a JSON object.
final class ObjectShape implements Shape {
  /// @param location the class and the field, for error messages
  record Member(String name, long nameHash, String location, Shape shape) {}

  /// Stands for the index of a component whose stored values are dropped.
  static final int REMOVED = -2;

  private static final int UNKNOWN = -1;
  private static final int LAST_PASS = 2;

  private final Class<?> type;
  private final boolean isRecord;
  private final Members access;
  private final List<Member> members;
  private final Map<String, Integer> indexes;

  /// @param members filled in later, because a type may contain itself
  /// @param indexes of the members, by each name that is read
  ObjectShape(Class<?> type, Members access, List<Member> members, Map<String, Integer> indexes) {
    this.indexes = indexes;
    this.type = type;
    this.isRecord = type.isRecord();
    this.access = access;
    this.members = members;
  }

  List<Member> members() {
    return members;
  }

  /// The shape of a whole state, whose collections are restored into those of `initial`.
  ObjectShape asRoot(Object initial) throws JsonException {
    @Nullable Object[] values = access.get(initial);
    List<Member> refilled = new ArrayList<>();
    for (Member member : members) {
      Object value = values[refilled.size()];
      Shape shape = member.shape();
      if (shape instanceof SharedShape shared
          && shared.content() instanceof ContainerShape container
          && Containers.canRefill(value)) {
        shape = container.restoredInto(Objects.requireNonNull(value));
      }
      refilled.add(new Member(member.name(), member.nameHash(), member.location(), shape));
    }
    return new ObjectShape(type, access, refilled, indexes);
  }

  @Override
  public void write(Object value, JsonOutput out) throws IOException {
    @Nullable Object[] values = values(value, out.visit);
    out.open('{');
    for (int i = 0; i < values.length; i++) {
      Member member = members.get(i);
      try {
        out.name(member.name());
        out.value(member.shape(), values[i]);
      } catch (JsonException problem) {
        throw problem.in(member.location());
      }
    }
    out.unknownComponentsOf(value);
    out.close('}');
  }

  @Override
  public Object read(JsonInput in) throws IOException {
    StringBuilder unknown = in.reportsUnknown() ? new StringBuilder() : null;
    @Nullable Object[] values = readFields(in, unknown);
    for (int i = 0; isRecord && i < values.length; i++) {
      if (values[i] == Members.Mark.ABSENT
          && members.get(i).shape() instanceof OptionalShape optional) {
        values[i] = optional.ofNull();
      }
    }
    Object created = access.create(values);
    if (unknown != null) {
      in.foundUnknown(created, unknown.toString());
    }
    return created;
  }

  /// Reads a whole state. The collections are filled after the other fields are set.
  Object readInto(Object initial, JsonInput in) throws IOException {
    @Nullable Object[] values = readFields(in, null);
    @Nullable Object[] initialValues = access.get(initial);
    @Nullable Object[] contents = values.clone();
    for (int i = 0; i < values.length; i++) {
      if (values[i] instanceof ContainerShape.Contents || values[i] == Members.Mark.ABSENT) {
        values[i] = initialValues[i];
      }
    }
    if (!isRecord) {
      access.set(initial, values);
    }
    for (int pass = 0; pass <= LAST_PASS; pass++) {
      for (int i = 0; i < values.length; i++) {
        if (contents[i] instanceof ContainerShape.Contents items) {
          Object target = Objects.requireNonNull(values[i], members.get(i).location());
          if (pass(target) == pass) {
            refill(members.get(i), items, target);
          }
        }
      }
    }
    return isRecord ? access.create(values) : initial;
  }

  @Override
  public long digest(Object value, Digest digest) throws JsonException {
    @Nullable Object[] values = values(value, digest.visit);
    digest.visit.descend();
    long sum = 0;
    for (int i = 0; i < values.length; i++) {
      sum += digest.field(members.get(i), values[i]);
    }
    digest.visit.ascend();
    return Digest.mix('{', sum);
  }

  /// A comparator may look up other fields, as for a queue of IDs that is sorted by what a map says
  /// about them. So containers with comparators are filled last, and among them maps first.
  private static int pass(Object container) {
    if (Containers.comparator(container) == null) {
      return 0;
    }
    return container instanceof Map ? 1 : LAST_PASS;
  }

  private static void refill(Member member, ContainerShape.Contents items, Object target)
      throws JsonException {
    try {
      items.fill(target);
    } catch (JsonException problem) {
      throw problem.in(member.location());
    }
  }

  private @Nullable Object[] values(Object value, Visit visit) throws JsonException {
    if (value.getClass() != type) {
      throw notExactly(value.getClass().getName(), type.getName());
    }
    if (!isRecord && !members.isEmpty()) {
      visit.mutable(value);
    }
    @Nullable Object[] values = access.get(value);
    for (int i = 0; i < values.length; i++) {
      if (values[i] == Members.Mark.ABSENT) {
        throw Visit.shared(value).in(members.get(i).location());
      }
      if (values[i] == Members.Mark.HIDDEN) {
        throw notExactly("an anonymous or local subclass", "its declared class")
            .in(members.get(i).location());
      }
    }
    return values;
  }

  private static JsonException notExactly(String actual, String declared) {
    return new JsonException(
        "%s would be restored as %s; declare the exact class, or a sealed interface"
            .formatted(actual, declared));
  }

  /// @param unknown collects the fields of a row that the type does not have; null to skip them
  private @Nullable Object[] readFields(JsonInput in, @Nullable StringBuilder unknown)
      throws IOException {
    @Nullable Object[] values = access.absent();
    String added = null;
    for (boolean more = in.open('{', '}'); more; more = in.more('}')) {
      int start = in.offset();
      String name = in.name();
      int index = indexes.getOrDefault(name, UNKNOWN);
      if (index < 0) {
        if (in.dialect() != Dialect.ROW) {
          String skipped = skipUnknown(name, in);
          added = added == null ? skipped : added;
        } else {
          in.skipValue();
          if (unknown != null && index == UNKNOWN) {
            in.copySince(start, unknown.isEmpty() ? unknown : unknown.append(','));
          }
        }
        continue;
      }
      Member member = members.get(index);
      if (values[index] != Members.Mark.ABSENT) {
        throw new JsonException("the field appears twice").in(member.location());
      }
      try {
        values[index] = in.value(member.shape());
      } catch (JsonException problem) {
        throw problem.in(member.location());
      }
    }
    if (added != null && Arrays.asList(values).contains(Members.Mark.ABSENT)) {
      throw unknownField(added); // it may have been renamed
    }
    return values;
  }

  /// Ignoring a value that another node understands would let the replicas diverge, so only a
  /// response may have one.
  ///
  /// @return the name if its value was not a default one; otherwise null
  private @Nullable String skipUnknown(String name, JsonInput in) throws IOException {
    if (!in.isResponse) {
      if (!in.skipDefault()) {
        throw unknownField(name);
      }
      return null;
    }
    int start = in.offset();
    in.skipValue();
    in.hasSkipped = true;
    StringBuilder value = new StringBuilder();
    in.copySince(start, value);
    return JsonInput.of(in.dialect(), value.toString().getBytes(StandardCharsets.UTF_8))
            .skipDefault()
        ? null
        : name;
  }

  private JsonException unknownField(String name) {
    return new JsonException(
        "unknown field %s; %s has %s"
            .formatted(
                JsonException.quote(name),
                type.getSimpleName(),
                members.stream().map(Member::name).toList()));
  }
}

package dengine.json;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.InstanceCreator;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Gets and sets the fields of one class.
///
/// Unless a [RecordAccess] is possible, Gson's reflective adapter does the work. No JSON is
/// involved: the adapter of every field passes the value itself to a [Sink], or takes it from a
/// [Source].
final class Members {
  /// What stands in for the value of a field.
  enum Mark {
    /// The field has no value.
    ABSENT,
    /// An instance of an anonymous or local class, which Gson hides.
    HIDDEN
  }

  private static final @Nullable Object[] NO_VALUES = {};

  private static final TypeAdapterFactory PASS_THROUGH =
      new TypeAdapterFactory() {
        @Override
        public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
          return new PassThrough<>();
        }
      };

  private final Type type;
  private final List<String> names;
  private final Map<String, Integer> indexes = new HashMap<>();
  private final TypeAdapter<Object> adapter;
  private final @Nullable DataClass dataClass;
  private final @Nullable RecordAccess record;

  // Reused, because their superclasses allocate 2.5 KB of buffers. A caller that finds none, since
  // another thread has it, creates its own.
  private final AtomicReference<@Nullable Sink> idleSink = new AtomicReference<>();
  private final AtomicReference<@Nullable Source> idleSource = new AtomicReference<>();

  /// @param dataClass null to let Gson create the instances
  Members(Gson gson, Type type, List<Field> fields, @Nullable DataClass dataClass) {
    List<List<String>> names = fields.stream().map(Shapes::names).toList();
    this.record = RecordAccess.of(Types.raw(type), fields);
    this.dataClass = dataClass;
    this.type = type;
    this.names = names.stream().map(all -> all.get(0)).toList();
    this.adapter = builtIn(gson, type);
    for (int i = 0; i < names.size(); i++) {
      for (String name : names.get(i)) {
        indexes.put(name, i);
      }
    }
  }

  static GsonBuilder gson() {
    return new GsonBuilder().registerTypeAdapterFactory(PASS_THROUGH);
  }

  /// Gson's own adapter for a type.
  @SuppressWarnings("unchecked") // callers pass it only values of that type
  static TypeAdapter<Object> builtIn(Gson gson, Type type) {
    return (TypeAdapter<Object>) gson.getDelegateAdapter(PASS_THROUGH, TypeToken.get(type));
  }

  @Nullable Object[] absent() {
    @Nullable Object[] values = new Object[names.size()];
    Arrays.fill(values, Mark.ABSENT);
    return values;
  }

  /// The values of the fields. Gson leaves a field absent if it refers to its owner.
  @Nullable Object[] get(Object owner) throws JsonException {
    try {
      return record == null ? getThroughGson(owner) : record.get(owner);
    } catch (IOException | ReflectiveOperationException | RuntimeException failure) {
      throw failed("cannot get the fields of ", failure);
    }
  }

  private @Nullable Object[] getThroughGson(Object owner) throws IOException {
    Sink sink = idleSink.getAndSet(null);
    if (sink == null) {
      sink = new Sink(indexes);
    }
    @Nullable Object[] values = absent();
    sink.values = values;
    adapter.write(sink, owner);
    sink.values = NO_VALUES;
    idleSink.lazySet(sink);
    return values;
  }

  Object create(@Nullable Object[] values) throws JsonException {
    try {
      if (record != null) {
        return record.create(values);
      }
      return dataClass == null ? read(adapter, values) : dataClass.create(values);
    } catch (ReflectiveOperationException failure) {
      throw failed("cannot create ", failure);
    }
  }

  /// Sets the fields of an existing object. This is slow, and meant for once per snapshot.
  Object set(Object owner, @Nullable Object[] values) throws JsonException {
    InstanceCreator<Object> existing = unused -> owner;
    return read(builtIn(gson().registerTypeAdapter(type, existing).create(), type), values);
  }

  private Object read(TypeAdapter<Object> reader, @Nullable Object[] values) throws JsonException {
    Source source = idleSource.getAndSet(null);
    if (source == null) {
      source = new Source(names);
    }
    source.values = values;
    source.index = 0;
    Object created;
    try {
      created = reader.read(source);
    } catch (IOException | RuntimeException failure) {
      throw failed("cannot create ", failure);
    }
    source.values = NO_VALUES;
    idleSource.lazySet(source);
    return created;
  }

  /// Gson wraps the exception of a constructor or an accessor, and adds all the arguments.
  private JsonException failed(String action, Exception failure) {
    Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
    String advice =
        cause instanceof IllegalAccessException
            ? "; if the field is final, start Java with --enable-final-field-mutation=ALL-UNNAMED,"
                + " or with com.google.gson on the module path"
            : "";
    return new JsonException(
        action + Types.raw(type).getSimpleName() + ": " + cause + advice, cause);
  }

  private static final class PassThrough<T> extends TypeAdapter<T> {
    @Override
    public void write(JsonWriter out, @Nullable T value) {
      ((Sink) out).accept(value);
    }

    @Override
    @SuppressWarnings("unchecked") // the value was read with the shape of this field
    public @Nullable T read(JsonReader in) {
      return (T) ((Source) in).take();
    }
  }

  /// Receives the fields of one object at a time.
  private static final class Sink extends JsonWriter {
    private final Map<String, Integer> indexes;
    private @Nullable Object[] values = NO_VALUES;
    private int index;

    Sink(Map<String, Integer> indexes) {
      super(Writer.nullWriter());
      this.indexes = indexes;
    }

    @Override
    public JsonWriter beginObject() {
      return this;
    }

    @Override
    public JsonWriter name(String name) {
      index = Objects.requireNonNull(indexes.get(name), name);
      return this;
    }

    @Override
    public JsonWriter nullValue() {
      accept(Mark.HIDDEN);
      return this;
    }

    @Override
    public JsonWriter endObject() {
      return this;
    }

    private void accept(@Nullable Object value) {
      values[index] = value;
    }
  }

  /// Supplies the fields of one object at a time.
  private static final class Source extends JsonReader {
    private final List<String> names;
    private @Nullable Object[] values = NO_VALUES;
    private int index;

    Source(List<String> names) {
      super(Reader.nullReader());
      this.names = names;
    }

    @Override
    public JsonToken peek() {
      return JsonToken.BEGIN_OBJECT;
    }

    @Override
    public void beginObject() {}

    @Override
    public boolean hasNext() {
      while (index < values.length && values[index] == Mark.ABSENT) {
        index++;
      }
      return index < values.length;
    }

    @Override
    public String nextName() {
      return names.get(index);
    }

    @Override
    public void endObject() {}

    private @Nullable Object take() {
      return values[index++];
    }
  }
}

package dengine.machine;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The format of [Codec#json].
final class JsonFormat<T> {
  private final Gson gson =
      new GsonBuilder()
          .serializeNulls()
          .disableHtmlEscaping()
          .disableJdkUnsafe()
          .registerTypeAdapterFactory(new SealedInterfaces())
          .create();
  private final Class<T> type;

  JsonFormat(Class<T> type) {
    this.type = type;
  }

  String format(T value) {
    return gson.toJson(value, type);
  }

  T parse(String text) throws IOException {
    JsonElement given = JsonParser.parseString(text);
    T value = gson.fromJson(given, type);
    requireUnderstood(type.getSimpleName(), given, gson.toJsonTree(value, type));
    return value;
  }

  /// Gson drops unknown fields and enum constants. An old node would then apply a different command
  /// than a new one.
  private static void requireUnderstood(String name, JsonElement given, @Nullable JsonElement kept)
      throws IOException {
    if (given.isJsonNull()) {
      return;
    }
    if (kept == null || kept.isJsonNull()) {
      throw new IOException("this release does not know \"" + name + "\" or its value");
    }
    if (given.isJsonObject() && kept.isJsonObject()) {
      for (Map.Entry<String, JsonElement> field : given.getAsJsonObject().entrySet()) {
        String key = field.getKey();
        requireUnderstood(key, field.getValue(), kept.getAsJsonObject().get(key));
      }
    } else if (given.isJsonArray() && kept.isJsonArray()) {
      int size = Math.min(given.getAsJsonArray().size(), kept.getAsJsonArray().size());
      for (int i = 0; i < size; i++) {
        requireUnderstood(name, given.getAsJsonArray().get(i), kept.getAsJsonArray().get(i));
      }
    }
  }

  private static final class SealedInterfaces implements TypeAdapterFactory {
    @Override
    public <S> @Nullable TypeAdapter<S> create(Gson gson, TypeToken<S> type) {
      Class<?> raw = type.getRawType();
      return raw.isInterface() && raw.isSealed() ? new Variants<S>(gson, raw).nullSafe() : null;
    }
  }

  /// Writes an object whose only field has the name of the variant.
  private static final class Variants<S> extends TypeAdapter<S> {
    private final Gson gson;
    private final Map<String, Class<?>> variants = new TreeMap<>();

    Variants(Gson gson, Class<?> sealed) {
      this.gson = gson;
      for (Class<?> variant : sealed.getPermittedSubclasses()) {
        if (variants.put(variant.getSimpleName(), variant) != null) {
          throw new IllegalArgumentException(
              sealed.getName() + " has two variants named " + variant.getSimpleName());
        }
      }
    }

    @Override
    public void write(JsonWriter out, S value) throws IOException {
      Map.Entry<String, Class<?>> variant =
          variants.entrySet().stream()
              .filter(entry -> entry.getValue().isInstance(value))
              .findFirst()
              .orElseThrow();
      out.beginObject().name(variant.getKey());
      gson.toJson(value, variant.getValue(), out);
      out.endObject();
    }

    @Override
    @SuppressWarnings("unchecked") // every variant is an S
    public S read(JsonReader in) throws IOException {
      in.beginObject();
      String name = in.nextName();
      Class<?> variant = variants.get(name);
      if (variant == null) {
        throw new IOException("\"" + name + "\" is not one of " + variants.keySet());
      }
      S value = (S) gson.getAdapter(variant).read(in);
      in.endObject();
      return value;
    }
  }
}

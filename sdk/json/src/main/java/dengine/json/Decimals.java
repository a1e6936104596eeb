package dengine.json;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Changes the notation of the decimals in a value that [SchemaJson] has decoded. Tools such as jq
/// print 19.90 as 19.9, but an application can tell the two apart.
final class Decimals {

  /// A number and where it occurs. The path has no list positions, because elements may move.
  private record Place(List<Object> path, BigDecimal number) {}

  private Decimals() {}

  /// The value of a decimal without trailing zeros; null for anything else.
  static @Nullable BigDecimal numberOf(@Nullable Object value) {
    if (value instanceof UntypedShape.Literal literal
        && literal.text().length() <= ScalarShape.MAX_DIGITS) {
      try {
        return new BigDecimal(literal.text()).stripTrailingZeros();
      } catch (NumberFormatException | ArithmeticException notADecimal) {
        return null;
      }
    }
    return value instanceof BigDecimal number ? number.stripTrailingZeros() : null;
  }

  /// Whether a decimal may end in a zero in some JSON that [SchemaJson#encode] has written. This
  /// parses nothing. A decimal has quotes if it is the key of a map.
  static boolean mayHaveTrailingZeros(byte[] json, int from) {
    for (int at = from; at < json.length; at++) {
      if (json[at] == '0' && (at + 1 == json.length || ",]}\"E".indexOf(json[at + 1]) >= 0)) {
        return true;
      }
    }
    return false;
  }

  /// Gives equal decimals the same notation.
  static @Nullable Object normalized(@Nullable Object value) {
    return replace(
        value, List.of(), (place, form) -> form instanceof BigDecimal ? place.number : form);
  }

  /// Returns `next` with the old notation of each decimal whose value has not changed.
  ///
  /// @param exceptPadded whether a [padded][#isPadded] decimal has its new notation
  static @Nullable Object keepingForms(
      @Nullable Object old, @Nullable Object next, boolean exceptPadded) {
    Map<Place, List<Object>> stored = forms(old);
    Map<Place, Iterator<Object>> kept = new HashMap<>();
    forms(next)
        .forEach(
            (place, given) -> {
              boolean isMeant = exceptPadded && given.stream().anyMatch(Decimals::isPadded);
              List<Object> known = isMeant ? given : stored.getOrDefault(place, given);
              kept.put(place, choose(known, given).iterator());
            });
    return replace(
        next, List.of(), (place, form) -> Objects.requireNonNull(kept.get(place)).next());
  }

  /// Whether it has zeros that no tool prints for a floating-point number, as 19.90 and 20.00 do.
  /// Python and DuckDB print 20.0.
  private static boolean isPadded(Object form) {
    return form instanceof BigDecimal decimal
        && decimal.scale() > Math.max(1, decimal.stripTrailingZeros().scale());
  }

  /// A collection may have one number several times, and may gain or lose some of them.
  private static List<Object> choose(List<Object> stored, List<Object> given) {
    if (stored.size() == given.size()) {
      return stored;
    }
    Set<Object> known = new HashSet<>(stored);
    return new HashSet<>(given).containsAll(known)
        ? given
        : given.stream().map(form -> known.contains(form) ? form : stored.get(0)).toList();
  }

  private static Map<Place, List<Object>> forms(@Nullable Object value) {
    Map<Place, List<Object>> forms = new HashMap<>();
    var unused =
        replace(
            value,
            List.of(),
            (place, form) -> {
              forms.computeIfAbsent(place, absent -> new ArrayList<>()).add(form);
              return form;
            });
    return forms;
  }

  /// Copies a value. A set or a map that would lose an element to an equal one stays as it is.
  private static @Nullable Object replace(
      @Nullable Object value, List<Object> path, BiFunction<Place, Object, Object> change) {
    if (value instanceof Map<?, ?> map) {
      Map<@Nullable Object, @Nullable Object> copy = new LinkedHashMap<>();
      map.forEach(
          (key, entry) ->
              copy.put(
                  replace(key, List.of(path), change),
                  replace(entry, List.of(path, SchemaValues.comparable(key, false)), change)));
      return copy.size() == map.size() ? copy : map;
    }
    if (value instanceof Collection<?> elements) {
      Collection<@Nullable Object> copy =
          value instanceof Set ? new LinkedHashSet<>() : new ArrayList<>();
      elements.forEach(element -> copy.add(replace(element, path, change)));
      return copy.size() == elements.size() ? copy : elements;
    }
    if (value instanceof Object[] array) {
      return Arrays.stream(array).map(element -> replace(element, path, change)).toArray();
    }
    if (value instanceof Optional<?> optional) {
      return optional.map(content -> replace(content, path, change));
    }
    BigDecimal number = numberOf(value);
    return value == null || number == null ? value : change.apply(new Place(path, number), value);
  }
}

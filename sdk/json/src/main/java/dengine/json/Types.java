package dengine.json;

import com.google.gson.reflect.TypeToken;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Resolves generic types.
final class Types {
  private Types() {}

  static Class<?> raw(Type type) {
    return TypeToken.get(type).getRawType();
  }

  static boolean isSealedInterface(Class<?> type) {
    return type.isInterface() && type.isSealed();
  }

  static boolean isConcrete(Type type) {
    if (type instanceof ParameterizedType generic) {
      return Arrays.stream(generic.getActualTypeArguments()).allMatch(Types::isConcrete);
    }
    if (type instanceof GenericArrayType array) {
      return isConcrete(array.getGenericComponentType());
    }
    return type instanceof Class;
  }

  /// Replaces the variables that have a binding, and wildcards by their upper bounds.
  static Type resolve(Type type, Map<Type, Type> bindings) {
    if (type instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      Type[] resolved = new Type[arguments.length];
      for (int i = 0; i < arguments.length; i++) {
        resolved[i] = resolve(arguments[i], bindings);
      }
      return Arrays.equals(arguments, resolved) ? type : parameterized(raw(type), resolved);
    }
    if (type instanceof GenericArrayType array) {
      Type component = resolve(array.getGenericComponentType(), bindings);
      return component instanceof Class<?> plain
          ? plain.arrayType()
          : TypeToken.getArray(component).getType();
    }
    if (type instanceof WildcardType wildcard) {
      return resolve(wildcard.getUpperBounds()[0], bindings);
    }
    return bindings.getOrDefault(type, type);
  }

  /// The values of the type variables of `owner`, which is `type` or one of its supertypes.
  static Map<Type, Type> bindings(Type type, Class<?> owner) {
    Class<?> raw = raw(type);
    Map<Type, Type> own = new HashMap<>();
    if (type instanceof ParameterizedType generic) {
      for (int i = 0; i < raw.getTypeParameters().length; i++) {
        own.put(raw.getTypeParameters()[i], generic.getActualTypeArguments()[i]);
      }
    }
    if (raw == owner) {
      return own;
    }
    return Stream.concat(
            Stream.ofNullable(raw.getGenericSuperclass()), Stream.of(raw.getGenericInterfaces()))
        .filter(parent -> owner.isAssignableFrom(raw(parent)))
        .findFirst()
        .map(parent -> bindings(resolve(parent, own), owner))
        .orElse(Map.of());
  }

  /// The type arguments that `type` gives to `owner`. An unknown one is its variable.
  static List<Type> arguments(Type type, Class<?> owner) {
    Map<Type, Type> bindings = bindings(type, owner);
    return Arrays.stream(owner.getTypeParameters()).map(one -> resolve(one, bindings)).toList();
  }

  /// The type of a variant, such as `Ok<Long>` for `Result<Long>`.
  static Type variant(Type sealed, Class<?> variant) {
    List<Type> variables = arguments(variant, raw(sealed));
    List<Type> actual = arguments(sealed, raw(sealed));
    Type[] arguments =
        Arrays.stream(variant.getTypeParameters())
            .map(one -> variables.contains(one) ? actual.get(variables.indexOf(one)) : one)
            .toArray(Type[]::new);
    return arguments.length == 0 ? variant : parameterized(variant, arguments);
  }

  /// Falls back to the raw type if an argument is outside its bounds, as `Object` for `?` can be.
  private static Type parameterized(Class<?> raw, Type[] arguments) {
    try {
      return TypeToken.getParameterized(raw, arguments).getType();
    } catch (IllegalArgumentException outOfBounds) {
      return raw;
    }
  }
}

package dengine.json;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Describes shapes as a [TypeGraph]. Used once.
final class TypeGraphBuilder {
  private final Shapes shapes;
  private final List<TypeGraph.Type> types = new ArrayList<>();
  private final IdentityHashMap<Shape, Integer> positions = new IdentityHashMap<>();

  private TypeGraphBuilder(Shapes shapes) {
    this.shapes = shapes;
  }

  static TypeGraph describe(Shapes shapes, Shape root, Dialect dialect) {
    TypeGraphBuilder builder = new TypeGraphBuilder(shapes);
    var unused = builder.add(root);
    return new TypeGraph(dialect == Dialect.RELEASED, List.copyOf(builder.types));
  }

  private int add(Shape shape) {
    Integer known = positions.get(shape);
    if (known != null) {
      return known;
    }
    int position = types.size();
    Class<?> owner = shapes.classOf(shape);
    var type =
        new TypeGraph.Type(
            kindOf(shape, owner),
            owner.getSimpleName(),
            new LinkedHashMap<>(),
            new TreeMap<>(),
            new TreeSet<>());
    positions.put(shape, position);
    types.add(type);
    addParts(shape, owner, type);
    return position;
  }

  private static TypeGraph.Kind kindOf(Shape shape, Class<?> owner) {
    if (shape instanceof ScalarShape) {
      return owner.isEnum() ? TypeGraph.Kind.ENUM : TypeGraph.Kind.SCALAR;
    }
    if (shape instanceof ContainerShape container) {
      return container.values() == null ? TypeGraph.Kind.LIST : TypeGraph.Kind.MAP;
    }
    if (shape instanceof ArrayShape || shape instanceof BytesShape) {
      return shape instanceof ArrayShape ? TypeGraph.Kind.LIST : TypeGraph.Kind.BYTES;
    }
    if (shape instanceof OptionalShape) {
      return TypeGraph.Kind.OPTIONAL;
    }
    return shape instanceof ObjectShape ? TypeGraph.Kind.RECORD : TypeGraph.Kind.VARIANTS;
  }

  private void addParts(Shape shape, Class<?> owner, TypeGraph.Type type) {
    Map<String, Integer> parts = type.parts();
    if (shape instanceof ScalarShape scalar && owner.isEnum()) {
      addConstants(scalar, owner, type);
    } else if (shape instanceof OptionalShape optional) {
      parts.put(TypeGraph.VALUE, add(optional.content()));
    } else if (shape instanceof ArrayShape array) {
      parts.put(TypeGraph.VALUE, add(array.component()));
    } else if (shape instanceof ContainerShape container) {
      Shape values = container.values();
      parts.put(values == null ? TypeGraph.VALUE : TypeGraph.KEY, add(container.keys()));
      if (values != null) {
        parts.put(TypeGraph.VALUE, add(values));
      }
    } else if (shape instanceof VariantShape variants) {
      variants.variants().forEach(variant -> parts.put(variant.name(), add(variant.shape())));
    } else if (shape instanceof ObjectShape object) {
      object.members().forEach(member -> parts.put(member.name(), add(member.shape())));
      addOptional(object, owner, type.optional());
      object.aliases().forEach((name, member) -> type.aliases().put(name, add(member.shape())));
    }
  }

  /// A Kotlin data class may have default values, and its constructor rejects a wrong null.
  private static void addOptional(ObjectShape object, Class<?> owner, Set<String> optional) {
    List<Field> fields = Shapes.storedFields(owner);
    Set<String> hidden = nullableInClassFile(owner);
    for (int i = 0; i < fields.size(); i++) {
      Field field = fields.get(i);
      ObjectShape.Member member = object.members().get(i);
      boolean isNullable =
          hidden.contains(field.getName())
              || Stream.of(field.getAnnotations(), field.getAnnotatedType().getAnnotations())
                  .flatMap(Stream::of)
                  .anyMatch(it -> it.annotationType().getSimpleName().equals("Nullable"));
      if (isNullable || !owner.isRecord() || member.shape() instanceof OptionalShape) {
        optional.add(member.name());
      }
    }
  }

  private static Set<String> nullableInClassFile(Class<?> owner) {
    try {
      return new ClassFile(owner).nullableFields;
    } catch (IOException unavailable) {
      return Set.of();
    }
  }

  private static void addConstants(ScalarShape scalar, Class<?> owner, TypeGraph.Type type) {
    for (Object constant : owner.getEnumConstants()) {
      type.parts().put(scalar.printer().apply(constant), 0);
    }
    Stream.of(owner.getDeclaredFields())
        .filter(Field::isEnumConstant)
        .flatMap(field -> Shapes.names(field).stream())
        .filter(name -> !type.parts().containsKey(name))
        .forEach(name -> type.aliases().put(name, 0));
  }
}

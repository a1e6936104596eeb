package dengine.json;

import java.util.Collection;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides where a service's JSON may have a null, for the check of requests and for their
/// documentation. Thread-safe.
///
/// Java does not keep null out of a result or an event. So it may occur in all records that the
/// service sends, including their collections, and in a collection that is itself a result.
/// Anywhere else, it must be declared.
public final class NullRules {
  private final Set<String> sent;

  /// Null if a request may have a null wherever a response may.
  private final @Nullable Predicate<String> acceptedComponents;

  /// @param responses describe all results and events of the service
  public NullRules(Collection<TypeGraph> responses) {
    this.sent =
        responses.stream()
            .flatMap(graph -> wholeValues(graph).map(type -> signature(graph, type)))
            .collect(Collectors.toUnmodifiableSet());
    this.acceptedComponents = null;
  }

  private NullRules(Set<String> sent, Predicate<String> acceptedComponents) {
    this.sent = sent;
    this.acceptedComponents = acceptedComponents;
  }

  /// Returns rules under which a request may pass an undeclared null back only in some components.
  ///
  /// @param components tests a name such as `Job.text` each time a request has such a null
  public NullRules acceptingOnly(Predicate<String> components) {
    return new NullRules(sent, components);
  }

  /// Whether a request may have an undeclared null that is [permitted][#permits] in a response.
  boolean acceptsBack(TypeGraph.Type owner, String part) {
    return acceptedComponents == null
        || (owner.kind() == TypeGraph.Kind.RECORD
            && acceptedComponents.test(owner.name() + "." + part));
  }

  private static Stream<TypeGraph.Type> wholeValues(TypeGraph graph) {
    TypeGraph.Type root = graph.root();
    return Stream.concat(
        Stream.of(
            root.kind() == TypeGraph.Kind.OPTIONAL ? graph.part(root, TypeGraph.VALUE) : root),
        graph.types().stream().filter(type -> type.kind() == TypeGraph.Kind.RECORD));
  }

  /// Whether a value may have come from the service.
  ///
  /// @param ownerIsSent the same for the value that contains it; false if there is none
  public boolean isSent(TypeGraph graph, TypeGraph.Type type, boolean ownerIsSent) {
    return switch (type.kind()) {
      case LIST, MAP, OPTIONAL -> ownerIsSent || sent.contains(signature(graph, type));
      case RECORD -> sent.contains(signature(graph, type));
      case SCALAR, ENUM, BYTES, VARIANTS -> false;
    };
  }

  /// Whether a component, an element, a key or a value may be null.
  ///
  /// @param ownerIsSent see [#isSent]
  public static boolean permits(
      TypeGraph graph, TypeGraph.Type owner, String part, boolean ownerIsSent) {
    TypeGraph.Type type = graph.part(owner, part);
    ScalarShape scalar = type.kind() == TypeGraph.Kind.SCALAR ? Scalars.named(type.name()) : null;
    if (owner.kind() == TypeGraph.Kind.VARIANTS || (scalar != null && scalar.primitive())) {
      return false;
    }
    boolean isKey = owner.kind() == TypeGraph.Kind.MAP && part.equals(TypeGraph.KEY);
    return type.kind() == TypeGraph.Kind.OPTIONAL
        || (scalar != null && type.name().equals("Void"))
        || owner.optional().contains(part)
        || (!isKey && ownerIsSent);
  }

  /// Identifies a type across graphs. Lists, sets and arrays are the same in JSON.
  private static String signature(TypeGraph graph, TypeGraph.Type type) {
    return graph.nameOf(type) + type.parts().keySet();
  }
}

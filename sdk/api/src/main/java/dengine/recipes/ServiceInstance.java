package dengine.recipes;

/// An instance of a service in the [ServiceRegistry].
///
/// @param name tells it from the others
/// @param address what callers need to know
public record ServiceInstance(String name, String address) {}

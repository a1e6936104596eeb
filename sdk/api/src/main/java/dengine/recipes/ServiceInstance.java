package dengine.recipes;

/// An instance of a service in the [ServiceRegistry].
///
/// @param name identifies the instance within its service
/// @param address how callers reach the instance
public record ServiceInstance(String name, String address) {}

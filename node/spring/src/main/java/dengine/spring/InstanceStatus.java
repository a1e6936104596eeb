package dengine.spring;

/// The status of a service instance, with the names of Actuator's health statuses.
enum InstanceStatus {
  /// Callers can find it.
  UP,
  /// It is unhealthy, or an operator has said so.
  DOWN,
  /// It does not accept traffic, or an operator has taken it out.
  OUT_OF_SERVICE,
  /// It is not registered, or the cluster has not confirmed its registration.
  UNKNOWN
}

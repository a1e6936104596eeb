package dengine.spring;

/// Whether the node in this JVM leads. Applications without the classes of an embedded engine load
/// this one, and have no bean of it.
@FunctionalInterface
interface LocalLeadership {
  boolean isLeader();
}

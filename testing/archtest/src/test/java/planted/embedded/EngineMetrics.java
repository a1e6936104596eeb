package planted.embedded;

/// Needs Micrometer, and may.
final class EngineMetrics {
  final Meters meters = new Meters();

  static final class Meters {}
}

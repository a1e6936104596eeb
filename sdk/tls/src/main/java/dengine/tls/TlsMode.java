package dengine.tls;

/// What a node speaks. A cluster that runs in the clear gets TLS without an interruption when all
/// its nodes take one step after the other: [#ACCEPT], [#PREFER], [#REQUIRE]; and back the same
/// way.
public enum TlsMode {

  /// In the clear only.
  OFF,

  /// Takes both; connects to peers in the clear.
  ACCEPT,

  /// Takes both; connects to peers by TLS, and to one that does not speak it yet in the clear.
  PREFER,

  /// TLS only.
  REQUIRE;

  /// Whether connections in the clear are taken.
  public boolean acceptsPlain() {
    return this != REQUIRE;
  }

  /// Whether the node connects to its peers by TLS.
  public boolean connectsByTls() {
    return this == PREFER || this == REQUIRE;
  }
}

package dengine.tls;

/// Whether a node uses TLS, plaintext or both. To enable TLS on a plaintext cluster without
/// downtime, move all nodes to [#ACCEPT], then to [#PREFER], then to [#REQUIRE]. Reverse the steps
/// to disable it.
public enum TlsMode {

  /// Plaintext only.
  OFF,

  /// Accepts TLS and plaintext; connects to peers in plaintext.
  ACCEPT,

  /// Accepts TLS and plaintext; connects to peers with TLS, or in plaintext if they lack it.
  PREFER,

  /// TLS only.
  REQUIRE;

  /// Whether the node accepts plaintext connections.
  public boolean acceptsPlain() {
    return this != REQUIRE;
  }

  /// Whether the node connects to its peers with TLS.
  public boolean connectsByTls() {
    return this == PREFER || this == REQUIRE;
  }
}

package dengine.api;

/// A key with its value and all of its metadata.
///
/// @param keyValue the key, its value and its revisions
/// @param lease the lease that the key is attached to; 0 for none
public record Entry(KeyValue keyValue, long lease) {

  /// The key.
  public Bytes key() {
    return keyValue.key();
  }

  /// The value; empty if only keys were asked for.
  public Bytes value() {
    return keyValue.value();
  }
}

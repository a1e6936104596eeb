package dengine.engine;

/// A subscription to the changes of a [Node]. Closing it ends the callbacks.
public interface Watching extends AutoCloseable {

  /// No callback starts after this returns. One that is running may still finish.
  @Override
  void close();
}

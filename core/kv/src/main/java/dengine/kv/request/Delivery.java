package dengine.kv.request;

/// Where the future of a request completes.
public enum Delivery {
  /// On the callback threads, which the application may block.
  CALLBACK,

  /// On the node's task threads, which no callback can hold up. For the library's own requests.
  TASK,

  /// On the thread that has the result. For servers, whose callbacks never block.
  DIRECT,

  /// On the calling thread, which waits for each step. The future is complete when it is returned.
  BLOCKING
}

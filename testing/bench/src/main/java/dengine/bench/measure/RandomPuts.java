package dengine.bench.measure;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;

/// Closed-loop puts of random keys, by blocking and by asynchronous callers.
public final class RandomPuts {

  private RandomPuts() {}

  public static Side.Load blocking(Client client, BenchOptions options, int callers) {
    Bytes[] keys = Payload.keys(options.keys());
    ClosedLoop.Blocking put = key -> client.put(keys[key], Payload.VALUE);
    return callers == 1
        ? ClosedLoop.platform(1, keys.length, put)
        : ClosedLoop.virtual(callers, keys.length, put);
  }

  public static Side.Load async(Client client, BenchOptions options, int inFlight) {
    Bytes[] keys = Payload.keys(options.keys());
    AsyncClient async = client.async();
    return ClosedLoop.futures(inFlight, keys.length, key -> async.put(keys[key], Payload.VALUE));
  }
}

package planted.kv;

import java.util.function.LongSupplier;

final class Greedy {
  final long share = Runtime.getRuntime().maxMemory() / 2;

  LongSupplier heap() {
    return Runtime.getRuntime()::maxMemory;
  }
}

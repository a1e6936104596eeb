package planted.engine.spi;

final class MemoryBudget {
  final long heap = Runtime.getRuntime().maxMemory();
}

package dengine.bench.postgres;

/// The operations of one or more slots, and the time that they took. All times are in seconds.
///
/// @param jitCpu the part of the servers' and the client's CPU time that JIT compilers used
record Usage(double operations, double elapsed, double serverCpu, double clientCpu, double jitCpu) {

  static final Usage NONE = new Usage(0, 0, 0, 0, 0);

  Usage plus(Usage other) {
    return new Usage(
        operations + other.operations,
        elapsed + other.elapsed,
        serverCpu + other.serverCpu,
        clientCpu + other.clientCpu,
        jitCpu + other.jitCpu);
  }

  Usage since(Usage earlier) {
    return new Usage(
        operations - earlier.operations,
        elapsed - earlier.elapsed,
        serverCpu - earlier.serverCpu,
        clientCpu - earlier.clientCpu,
        jitCpu - earlier.jitCpu);
  }

  double jitPercent() {
    return jitCpu * 100 / (serverCpu + clientCpu);
  }

  double perSecond() {
    return operations / elapsed;
  }
}

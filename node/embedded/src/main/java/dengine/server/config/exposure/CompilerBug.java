package dengine.server.config.exposure;

import dengine.server.config.ConfigException;
import java.lang.management.ManagementFactory;
import java.util.List;

/// The rule that a production node does not run on a JVM that is known to miscompile correct code.
///
/// C2's optimization `ReduceAllocationMerges` can turn a live object into null (JDK-8385993). Only
/// the leader runs a handler, so no comparison of replicas notices the wrong result. The flag
/// cannot be changed at run time. `HotSpotDiagnosticMXBean` denies that it exists while diagnostic
/// options are locked, so this class reads the JVM's arguments instead.
public final class CompilerBug {

  /// JDKs without the flag accept these options too.
  private static final String OPTIONS =
      "-XX:+IgnoreUnrecognizedVMOptions -XX:+UnlockDiagnosticVMOptions -XX:-ReduceAllocationMerges";

  /// The first release in which the optimization is on by default. Exempt a later one only after
  /// both `OptimizedSweepTest` and the reproducer of JDK-8385993 have passed without the options.
  private static final int FIRST_AFFECTED = 23;

  private CompilerBug() {}

  /// Checks the running JVM for a node that serves its data at an address beyond loopback.
  public static void checkReachableAt(String address) {
    check("other machines can reach this node at " + address);
  }

  /// Checks the running JVM.
  ///
  /// @param why what makes the node a production node, as the end of a sentence
  /// @throws ConfigException if the JVM is affected
  public static void check(String why) {
    if (affects(
        Runtime.version().feature(),
        System.getProperty("java.vm.name") + " " + System.getProperty("java.vm.info"),
        ManagementFactory.getRuntimeMXBean().getInputArguments())) {
      throw new ConfigException(
          List.of(
              ("Java %s can miscompile correct code and so store wrong data (JDK-8385993), and %s."
                      + " Add these options to the java command, or to the variable"
                      + " JDK_JAVA_OPTIONS: %s")
                  .formatted(Runtime.version(), why, OPTIONS)));
    }
  }

  /// @param vm the JVM's name and mode
  /// @param arguments its options, in the order in which it has read them
  static boolean affects(int release, String vm, List<String> arguments) {
    return release >= FIRST_AFFECTED && usesC2(vm, arguments) && !isChosen(arguments);
  }

  /// Whether the user has turned the optimization on or off. A diagnostic option that precedes its
  /// unlocking has no effect, and `IgnoreUnrecognizedVMOptions` hides that.
  private static boolean isChosen(List<String> arguments) {
    return arguments.stream()
        .dropWhile(argument -> !argument.matches("(-XX:)?\\+UnlockDiagnosticVMOptions"))
        .anyMatch(argument -> argument.matches("(-XX:)?[+-]ReduceAllocationMerges"));
  }

  private static boolean usesC2(String vm, List<String> arguments) {
    boolean stopsEarly =
        last(arguments, "TieredStopAtLevel").matches(".*=[0-3]")
            && !last(arguments, "TieredCompilation").endsWith("-TieredCompilation");
    return vm.matches(".*Server VM .*(mixed|compiled) mode.*")
        && !vm.contains("emulated-client")
        && !stopsEarly
        && !last(arguments, "UseJVMCICompiler|UseGraalJIT|EnableJVMCIProduct").contains("+");
  }

  /// The last argument that sets one of these flags; empty if there is none.
  private static String last(List<String> arguments, String flags) {
    return arguments.reversed().stream()
        .filter(argument -> argument.matches("(-XX:)?[+-]?(" + flags + ")(=.*)?"))
        .findFirst()
        .orElse("");
  }
}

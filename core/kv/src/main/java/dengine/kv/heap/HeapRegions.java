package dengine.kv.heap;

import java.lang.management.ManagementFactory;
import java.lang.management.PlatformManagedObject;
import java.lang.reflect.Method;

/// Calculates how much heap an array actually occupies. G1 divides the heap into regions, and gives
/// an array that is larger than half a region whole regions of its own: with regions of 1 MiB, a
/// value of 1 MiB takes 2 MiB.
public final class HeapRegions {

  private static final int OBJECT_HEADER = 16;
  private static final long REGION_BYTES = readRegionBytes();

  private HeapRegions() {}

  /// The size of this heap's regions. The first call takes long: it must not be part of a write.
  public static long regionBytes() {
    return REGION_BYTES;
  }

  /// Bytes of heap that a byte array of this length takes.
  ///
  /// @param region size of a region in bytes, 0 for a heap without regions
  public static long bytesOf(int length, long region) {
    long object = (long) length + OBJECT_HEADER;
    return object <= region / 2 || region == 0 ? length : (object + region - 1) / region * region;
  }

  private static long readRegionBytes() {
    try {
      // By reflection, because a runtime may lack the module; the MBean server takes long to start.
      Class<? extends PlatformManagedObject> diagnostics =
          Class.forName("com.sun.management.HotSpotDiagnosticMXBean")
              .asSubclass(PlatformManagedObject.class);
      Method getOption = diagnostics.getMethod("getVMOption", String.class);
      Object option =
          getOption.invoke(ManagementFactory.getPlatformMXBean(diagnostics), "G1HeapRegionSize");
      return Long.parseLong(
          String.valueOf(getOption.getReturnType().getMethod("getValue").invoke(option)));
    } catch (ReflectiveOperationException | RuntimeException e) {
      return 0; // another virtual machine, or one without its management
    }
  }
}

package dengine.api.lock;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.jspecify.annotations.Nullable;

/// Counts the locks of this package that one virtual thread holds. Owned by that thread.
final class VirtualHolds {
  private static final @Nullable MethodHandle IS_VIRTUAL = findIsVirtual();
  private static final ThreadLocal<VirtualHolds> OWN = ThreadLocal.withInitial(VirtualHolds::new);

  int count;

  /// Returns null on a platform thread.
  static @Nullable VirtualHolds current() {
    boolean isVirtual;
    try {
      isVirtual = IS_VIRTUAL != null && (boolean) IS_VIRTUAL.invokeExact(Thread.currentThread());
    } catch (Error error) {
      throw error;
    } catch (Throwable impossible) {
      throw new IllegalStateException(impossible);
    }
    return isVirtual ? OWN.get() : null;
  }

  private static @Nullable MethodHandle findIsVirtual() {
    try {
      return MethodHandles.publicLookup()
          .findVirtual(Thread.class, "isVirtual", MethodType.methodType(boolean.class));
    } catch (ReflectiveOperationException onJava17) {
      return null;
    }
  }
}

package dengine.json;

import com.google.gson.Gson;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Member;

/// Reflective access to an application's classes, by one rule: a package that is open to Gson is
/// open to this codec too. Thread-safe.
///
/// Applications write `opens PACKAGE to com.google.gson`, but Gson cannot call a constructor with
/// parameters or find a singleton for us. Without this class, a module would restore another state
/// than the same classes do on the class path. A package that is closed to Gson stays closed.
public final class ModuleAccess {
  private static final Module CODEC = ModuleAccess.class.getModule();

  private ModuleAccess() {}

  /// Use this in place of `trySetAccessible`.
  public static <M extends AccessibleObject & Member> boolean tryOpen(M member) {
    openPackageOf(member.getDeclaringClass());
    return member.trySetAccessible();
  }

  /// Use this in place of `MethodHandles.privateLookupIn`.
  public static MethodHandles.Lookup lookupIn(Class<?> type) throws IllegalAccessException {
    openPackageOf(type);
    CODEC.addReads(type.getModule());
    return MethodHandles.privateLookupIn(type, MethodHandles.lookup());
  }

  /// Returns a constructor that creates a `type` as Java's serialization does: it runs only
  /// `initializer`, which may belong to a superclass.
  ///
  /// @throws ReflectiveOperationException if the runtime lacks the module `jdk.unsupported`
  public static Constructor<?> serialConstructor(Class<?> type, Constructor<?> initializer)
      throws ReflectiveOperationException {
    Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
    return (Constructor<?>)
        factory
            .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
            .invoke(factory.getMethod("getReflectionFactory").invoke(null), type, initializer);
  }

  /// With `Module.addOpens`, a module passes its access on to another one. Gson has no method that
  /// calls it, so the call goes through a lookup in Gson's module. That relies on a private
  /// constructor of the JDK, and is not needed for a package that is open to this module.
  private static void openPackageOf(Class<?> type) {
    Module owner = type.getModule();
    String name = type.getPackageName();
    if (owner.isOpen(name, CODEC) || !owner.isOpen(name, Gson.class.getModule())) {
      return;
    }
    try {
      Class<MethodHandles.Lookup> lookup = MethodHandles.Lookup.class;
      Constructor<?> create = serialConstructor(lookup, lookup.getDeclaredConstructor(Class.class));
      MethodType signature = MethodType.methodType(Module.class, String.class, Module.class);
      lookup
          .cast(create.newInstance(Gson.class))
          .findVirtual(Module.class, "addOpens", signature)
          .invoke(owner, name, CODEC);
    } catch (VirtualMachineError exhausted) {
      throw exhausted;
    } catch (Throwable unsupported) {
      throw new IllegalArgumentException(
          "on this Java runtime, the descriptor of %s needs \"opens %s;\" without a target"
              .formatted(owner, name),
          unsupported);
    }
  }
}

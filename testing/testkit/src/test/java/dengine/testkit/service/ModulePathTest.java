package dengine.testkit.service;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.machine.Service;
import java.io.IOException;
import java.io.InputStream;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ModulePathTest {

  @TempDir Path directory;

  @Test
  void theTesterSaysWhatToDoIfTheEngineIsOnTheModulePath() throws Exception {
    Path engine = Files.createDirectories(directory.resolve("engine/dengine/machine"));
    Files.write(engine.resolve("Service.class"), bytesOf(Service.class));
    compileDescriptor(directory.resolve("engine"));
    try (var jar = new JarOutputStream(Files.newOutputStream(directory.resolve("kit.jar")))) {
      jar.putNextEntry(new JarEntry(fileOf(ServiceTester.class)));
      jar.write(bytesOf(ServiceTester.class));
    }
    ModuleLayer boot = ModuleLayer.boot();
    Configuration modules =
        boot.configuration()
            .resolve(ModuleFinder.of(directory), ModuleFinder.of(), Set.of("engine", "kit"));
    ClassLoader loader =
        boot.defineModulesWithOneLoader(modules, getClass().getClassLoader()).findLoader("kit");
    Method of =
        loader
            .loadClass(ServiceTester.class.getName())
            .getMethod("of", loader.loadClass(Service.class.getName()));

    assertThatThrownBy(() -> of.invoke(null, new Object[] {null}))
        .cause()
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("<useModulePath>false</useModulePath>");
  }

  /// Like the engine's own descriptor, it does not export the package of the tables.
  private static void compileDescriptor(Path module) throws IOException {
    Path source = module.resolve("module-info.java");
    Files.writeString(source, "module engine { exports dengine.machine; }");
    ToolProvider.getSystemJavaCompiler()
        .run(null, null, null, "-d", module.toString(), source.toString());
  }

  private static String fileOf(Class<?> type) {
    return type.getName().replace('.', '/') + ".class";
  }

  private static byte[] bytesOf(Class<?> type) throws IOException {
    try (InputStream in = type.getResourceAsStream("/" + fileOf(type))) {
      return in.readAllBytes();
    }
  }
}

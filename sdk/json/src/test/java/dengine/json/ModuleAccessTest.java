package dengine.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import dengine.fixtures.process.Launcher;
import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restores a state in a module that opens its package only to Gson.
@Tag("medium")
final class ModuleAccessTest {
  private static final String DESCRIPTOR =
      """
      module bank {
        requires com.google.gson;
        requires dengine.json;
        requires jdk.unsupported;
        opens bank to com.google.gson;
      }
      """;

  private static final String MAIN =
      """
      package bank;

      import dengine.json.*;

      public class Main {
        static final class Idle {
          private static final Idle ONLY = new Idle();
          private Idle() {}
          static Idle getInstance() { return ONLY; }
        }

        static final class Account {
          final String owner;
          long limit = defaultLimit();
          Account(String owner) { this.owner = owner; }
          private static long defaultLimit() { return 1000; }
        }

        Idle phase;
        Account account;

        public static void main(String[] arguments) throws Exception {
          String json = "{'phase':{},'account':{'owner':'ada'}}".replace("'", "\\"");
          var stored = new java.io.ByteArrayInputStream(json.getBytes());
          Main state = new JsonState<>(Main::new).read(stored);
          System.out.println("same singleton: " + (state.phase == Idle.getInstance()));
          System.out.println("limit: " + state.account.limit);
          var closed = vault.Vault.class.getDeclaredField("secret");
          System.out.println("closed package opened: " + ModuleAccess.tryOpen(closed));
        }
      }
      """;

  @TempDir Path directory;

  @Test
  void aModuleRestoresTheSameStateAndItsOtherPackagesStayClosed() throws Exception {
    String classes = directory.resolve("classes").toString();
    String codec = directory.resolve("dengine.json.jar").toString();
    run("jar", "--create", "--file", codec, "-C", locationOf(Json.class), "dengine/json");
    String libraries = codec + File.pathSeparator + locationOf(Gson.class);
    run(
        "javac",
        "-p",
        libraries,
        "-d",
        classes,
        source("module-info", DESCRIPTOR),
        source("Main", MAIN),
        source("Vault", "package vault; public class Vault { int secret; }"));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();

    List<String> lines =
        Launcher.program(
                java, "-p", libraries + File.pathSeparator + classes, "-m", "bank/bank.Main")
            .run()
            .requireSuccess()
            .lines();

    assertThat(lines)
        .contains("same singleton: true", "limit: 1000", "closed package opened: false");
  }

  private String source(String name, String text) throws Exception {
    return Files.writeString(directory.resolve(name + ".java"), text, UTF_8).toString();
  }

  private static String locationOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
  }

  private static void run(String tool, String... arguments) {
    assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
        .isZero();
  }
}

package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Auth;
import dengine.api.Client;
import dengine.api.Permission;
import dengine.api.PermissionDeniedException;
import dengine.api.Role;
import dengine.api.TimeToLive;
import dengine.kv.KeyValueStore;
import dengine.kv.KvStore;
import dengine.kv.access.Caller;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class LeasePermissionsTest {

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void aUserCannotUseALeaseThatHasAnotherUsersKey(int version, @TempDir Path directory) {
    try (EmbeddedEngine engine =
        EmbeddedEngine.builder(EngineConfig.of(directory)).store(storeOf(version)).start()) {
      var unused = engine.waitReady(Duration.ofSeconds(30));
      Client ada = addUser(engine, "ada");
      Client bob = addUser(engine, "bob");
      Auth auth = engine.admin().auth();
      auth.addUser("root", Optional.empty());
      auth.grant("root", Role.ADMIN);
      auth.enable();
      long lease = ada.leases().grant(Duration.ofHours(1)).id();

      ada.put("ada/lock", "", TimeToLive.of(lease));

      assertThatThrownBy(() -> bob.put("bob/key", "", TimeToLive.of(lease)))
          .hasMessage("user bob may not write all keys that are attached to the lease");
      assertThatThrownBy(() -> bob.leases().renew(lease))
          .isInstanceOf(PermissionDeniedException.class);
      assertThat(engine.store().keysOfLease(lease)).isOne();
      engine.client().put("a key of the application", "", TimeToLive.of(lease));
      ada.leases().renew(lease);
    }
  }

  private static Client addUser(EmbeddedEngine engine, String name) {
    Auth auth = engine.admin().auth();
    auth.addUser(name, Optional.empty());
    auth.putRole(new Role(name, List.of(Permission.prefix(Permission.Access.READ_WRITE, name))));
    auth.grant(name, name);
    long generation = engine.client().rules().account(name).orElseThrow().generation();
    return engine.client().as(new Caller(name, generation));
  }

  private static KeyValueStore storeOf(int version) {
    KvStore store = new KvStore();
    return (KeyValueStore)
        Proxy.newProxyInstance(
            KeyValueStore.class.getClassLoader(),
            new Class<?>[] {KeyValueStore.class},
            (proxy, method, arguments) ->
                method.getName().equals("newestVersion")
                    ? version
                    : method.invoke(store, arguments));
  }
}

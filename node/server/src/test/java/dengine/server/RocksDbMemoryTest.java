package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.rocksdb.RocksOptions;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RocksDbMemoryTest {
  @TempDir Path directory;

  @Test
  void theSettingReachesTheDatabase() throws IOException {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .set("storage.state_machine", "rocksdb")
            .set("storage.rocksdb_memory", "28MiB")
            .build();

    StandaloneEngine.start(config).close();

    try (var files = Files.walk(directory)) {
      Path options =
          files.filter(file -> file.toString().contains("OPTIONS-")).findAny().orElseThrow();
      assertThat(options).content().contains(" write_buffer_size=" + (4 << 20));
    }
  }

  @Test
  void theCacheGetsWhatTheWriteBuffersLeave() {
    RocksOptions defaults = RocksOptions.of(directory);

    assertThat(defaults.withMemoryBytes(448 << 20)).isEqualTo(defaults);
    assertThat(defaults.withMemoryBytes(28 << 20).blockCacheBytes()).isEqualTo(16 << 20);
    assertThat(defaults.withMemoryBytes(1192 << 20).blockCacheBytes()).isEqualTo(1000 << 20);
    assertThatThrownBy(() -> defaults.withMemoryBytes(1)).hasMessageContaining("memoryBytes = 1");
  }
}

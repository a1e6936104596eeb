package dengine.embedded;

import dengine.server.config.ConfigException;
import dengine.server.config.EffectiveSetting;
import dengine.server.config.ServerConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Reports the settings that an embedded node cannot honor. Those whose absence endangers neither
/// data nor security only cause a warning, so that servers and applications can share a file. A
/// setting that is spelled out with its default value is never reported.
final class UnsupportedSettings {

  private static final System.Logger LOG = System.getLogger(UnsupportedSettings.class.getName());

  private static final String DEFAULT_POLICY = "raft.read_consistency.default_policy";
  private static final String CLIENT_OVERRIDE = "raft.read_consistency.allow_client_override";
  private static final String NO_CLIENTS =
      "it applies to network clients of a server; an application passes a ReadPolicy to each read";

  private static final Map<String, String> IGNORED =
      Map.of(
          "monitoring.http_address",
          "only a server serves HTTP; an application can use EngineMetrics and lifecycle()",
          "monitoring.slow_request_threshold",
          "it applies to network clients of a server",
          DEFAULT_POLICY,
          NO_CLIENTS,
          CLIENT_OVERRIDE,
          NO_CLIENTS);

  private static final Map<String, String> REJECTED =
      Map.of(
          "backup.directory",
          "only a server takes scheduled backups; remove the setting, and use"
              + " admin().saveSnapshot instead",
          "security.audit_file",
          "only a server writes this file; remove the setting, and configure the logger"
              + " dengine.audit instead",
          "security.administrator_file",
          "only a server reads this file; remove the setting, and use admin().auth() instead");

  private UnsupportedSettings() {}

  /// Logs and returns the warnings of a configuration.
  ///
  /// @param storesKeys false for a [Replica]
  /// @throws ConfigException with every setting that must be removed
  static List<String> check(ServerConfig config, boolean storesKeys) {
    List<String> problems = new ArrayList<>();
    List<String> warnings = new ArrayList<>(config.warnings());
    for (EffectiveSetting setting : changed(config)) {
      String key = setting.key();
      if (REJECTED.containsKey(key)) {
        problems.add(describe(setting) + ": " + REJECTED.get(key));
      } else if (!storesKeys && appliesOnlyToKeys(key)) {
        problems.add(
            describe(setting) + ": applies only to the key-value store; remove it for a Replica");
      } else if (IGNORED.containsKey(key) && (storesKeys || !key.equals(DEFAULT_POLICY))) {
        // A replica applies the default policy to its own reads.
        warnings.add(describe(setting) + " has no effect: " + IGNORED.get(key));
      }
    }
    if (!problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    warnings.forEach(warning -> LOG.log(System.Logger.Level.WARNING, warning));
    return warnings;
  }

  static ConfigException missingRocksDb(ServerConfig config) {
    String key = "storage.state_machine";
    String setting =
        config.effective().stream()
            .filter(one -> one.key().equals(key))
            .map(UnsupportedSettings::describe)
            .findFirst()
            .orElse(key);
    return new ConfigException(
        List.of(setting + ": add the dependency io.dengine:dengine-rocksdb"));
  }

  private static String describe(EffectiveSetting setting) {
    return setting.origin() + ": " + setting.key() + " = " + setting.toml();
  }

  private static boolean appliesOnlyToKeys(String key) {
    return key.equals(CLIENT_OVERRIDE)
        || key.startsWith("raft.watch.")
        || key.startsWith("storage.")
        || (key.startsWith("limits.") && !key.equals("limits.max_request_size"));
  }

  private static List<EffectiveSetting> changed(ServerConfig config) {
    Map<String, String> defaults =
        ServerConfig.defaults().effective().stream()
            .collect(Collectors.toMap(EffectiveSetting::key, EffectiveSetting::toml));
    return config.effective().stream()
        .filter(setting -> !setting.toml().equals(defaults.get(setting.key())))
        .toList();
  }
}

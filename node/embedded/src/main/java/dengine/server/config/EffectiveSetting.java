package dengine.server.config;

/// A setting with the value in force and the origin of that value.
///
/// @param key its name in the file, with dots
/// @param toml the value in TOML; empty if none is set
/// @param origin where the value comes from
/// @param meaning a description of one line
public record EffectiveSetting(String key, String toml, Origin origin, String meaning) {}

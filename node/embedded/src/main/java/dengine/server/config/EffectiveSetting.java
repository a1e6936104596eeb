package dengine.server.config;

/// A setting with its effective value and the origin of that value.
///
/// @param key its name in the file, with dots
/// @param toml the value in TOML; empty if none is set
/// @param origin where the value comes from
/// @param meaning a one-line description
public record EffectiveSetting(String key, String toml, Origin origin, String meaning) {}

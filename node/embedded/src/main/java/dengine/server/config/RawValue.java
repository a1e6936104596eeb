package dengine.server.config;

/// The unvalidated value of a setting, as read from a file or the environment.
record RawValue(Object value, Origin origin) {}

package dengine.server.config;

/// The value of a setting as a source has it, such as a file or the environment; not checked yet.
record RawValue(Object value, Origin origin) {}

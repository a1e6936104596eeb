package dengine.server.config;

import java.util.Optional;

/// One setting of a server.
///
/// @param key its name in the file, with dots: `raft.election.election_timeout_min`
/// @param type reads and checks its value
/// @param defaultValue empty if there is none, or if it follows from other settings
/// @param meaning a description of one line; without a default it says what applies instead
record Setting<T>(String key, ValueType<T> type, Optional<T> defaultValue, String meaning) {}

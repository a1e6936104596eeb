package dengine.spring;

import dengine.embedded.EngineConfig;

/// Customizes the embedded engine's configuration before it starts. Use it for options that no
/// setting can express. Multiple beans of this type are applied in order.
///
/// ```java
/// @Bean
/// EngineConfigCustomizer largerValues() {
///   return config -> config.withLimits(limits);
/// }
/// ```
@FunctionalInterface
public interface EngineConfigCustomizer {

  /// Returns the configuration to start the engine with.
  ///
  /// @param config the result of applying the properties and earlier customizers
  EngineConfig customize(EngineConfig config);
}

package dengine.spring;

import dengine.embedded.EngineConfig;

/// Changes the configuration of the embedded engine before it starts. For everything that has no
/// property. Several beans of this type are applied in their order.
///
/// ```java
/// @Bean
/// EngineConfigCustomizer largerValues() {
///   return config -> config.withLimits(limits);
/// }
/// ```
@FunctionalInterface
public interface EngineConfigCustomizer {

  /// The configuration to start with.
  ///
  /// @param config as the properties and earlier customizers have it
  EngineConfig customize(EngineConfig config);
}

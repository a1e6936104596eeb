package dengine.embedded;

import dengine.tables.TableServices;

/// Gives simulations the services and the data tools of an engine.
public final class EngineTables {
  private EngineTables() {}

  public static TableServices of(EmbeddedEngine engine) {
    return engine.tables();
  }
}

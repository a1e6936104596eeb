package dengine.embedded;

import dengine.tables.TableServices;
import dengine.tables.tools.DataTools;

/// Gives simulations the services and the data tools of an engine.
public final class EngineTables {
  private EngineTables() {}

  public static TableServices of(EmbeddedEngine engine) {
    return engine.tables();
  }

  public static DataTools data(EmbeddedEngine engine) {
    return engine.tools().data();
  }
}

package dengine.embedded;

import dengine.tables.TableServices;
import dengine.tables.tools.DataTools;

/// Gives the tests of other packages the internal parts of an engine.
public final class EngineParts {
  private EngineParts() {}

  public static TableServices tables(EmbeddedEngine engine) {
    return engine.tables();
  }

  public static DataTools data(EmbeddedEngine engine) {
    return engine.tools().data();
  }
}

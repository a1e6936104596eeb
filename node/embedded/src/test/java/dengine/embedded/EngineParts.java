package dengine.embedded;

import dengine.tables.TableServices;
import dengine.tables.tools.DataTools;
import dengine.tables.tools.IndexTools;

/// Gives the tests of other packages the internal parts of an engine.
public final class EngineParts {
  private EngineParts() {}

  public static TableServices tables(EmbeddedEngine engine) {
    return engine.tables();
  }

  public static DataTools data(EmbeddedEngine engine) {
    return engine.tools().data();
  }

  public static IndexTools indexes(EmbeddedEngine engine, String service) {
    return engine.tools().named(service).indexes();
  }
}

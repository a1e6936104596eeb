package dengine.embedded;

import dengine.tables.TableServices;

/// Gives the tests of other packages the internal parts of an engine.
public final class EngineParts {
  private EngineParts() {}

  public static TableServices tables(EmbeddedEngine engine) {
    return engine.tables();
  }
}

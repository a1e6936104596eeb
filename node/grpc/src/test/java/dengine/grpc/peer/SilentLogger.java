package dengine.grpc.peer;

import java.util.ResourceBundle;

/// Logs nothing: a model checker would have to run every step of a real logger.
final class SilentLogger implements System.Logger {

  @Override
  public String getName() {
    return "silent";
  }

  @Override
  public boolean isLoggable(Level level) {
    return false;
  }

  @Override
  public void log(Level level, ResourceBundle bundle, String message, Throwable thrown) {}

  @Override
  public void log(Level level, ResourceBundle bundle, String format, Object... params) {}
}

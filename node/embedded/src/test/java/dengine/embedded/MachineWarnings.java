package dengine.embedded;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/// Collects the warnings that nodes log about an application's code, until it is closed.
final class MachineWarnings extends Handler implements AutoCloseable {
  private final Logger logger = Logger.getLogger("dengine.machine");
  private final List<String> lines = new CopyOnWriteArrayList<>();

  MachineWarnings() {
    logger.addHandler(this);
  }

  List<String> containing(String text) {
    return lines.stream().filter(line -> line.contains(text)).toList();
  }

  @Override
  public void publish(LogRecord record) {
    if (record.getLevel().equals(Level.WARNING)) {
      lines.add(record.getMessage());
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}

package dengine.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import dengine.cli.context.InputFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.jetbrains.annotations.ApiStatus;
import org.slf4j.LoggerFactory;

/// Configures logging: one line per event with `key=value` pairs, on standard error, while results
/// go to standard output. Logback loads this class with the first log line, so commands that log
/// nothing do not pay for it. A file named by `-Dlogback.configurationFile` replaces it.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings("InvalidBlockTag")
public final class Logging extends ContextAwareBase implements Configurator {

  /// System property with the lowest level to log: `DEBUG`, `INFO`, `WARN`, `ERROR`.
  static final String LEVEL = "dengine.log.level";

  private static final String PATTERN =
      "ts=%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z',UTC} level=%level thread=%thread logger=%logger{0}"
          + " %msg%n%ex";
  private static final String AUDIT_PATTERN = "ts=%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z',UTC} %msg%n";
  private static final int AUDIT_FILES = 10;
  private static final long AUDIT_BYTES = 100L << 20;
  private static final String PLATFORM_PATTERN =
      "ts=%1$tFT%1$tT.%1$tL level=%4$s logger=%3$s msg=\"%5$s\"%6$s%n";

  /// Logback calls this constructor.
  public Logging() {}

  /// Sets the level unless the JVM's command line has set it. Call this before the first log line.
  static void level(String level) {
    if (System.getProperty(LEVEL) == null) {
      System.setProperty(LEVEL, level);
    }
  }

  /// Gives the lines of java.util.logging, which gRPC uses, the same format.
  static void platform() {
    System.setProperty("java.util.logging.SimpleFormatter.format", PLATFORM_PATTERN);
    java.util.logging.Logger.getLogger("").setLevel(java.util.logging.Level.WARNING);
    for (var handler : java.util.logging.Logger.getLogger("").getHandlers()) {
      // gRPC prints a stack trace for each response that was in flight when its connection ended.
      handler.setFilter(
          line -> !String.valueOf(line.getThrown()).contains("Stream closed before write"));
    }
  }

  /// Writes the lines of the logger `dengine.audit` to a file, or to standard output for `-`.
  static void auditTo(Path file) {
    if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext context)) {
      return; // another logging library, which has its own configuration
    }
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern(AUDIT_PATTERN);
    encoder.start();
    OutputStreamAppender<ILoggingEvent> appender =
        InputFiles.isDash(file) ? new ConsoleAppender<>() : rolling(context, file);
    appender.setContext(context);
    appender.setName("audit");
    appender.setEncoder(encoder);
    appender.start();
    if (!appender.isStarted()) {
      throw new UncheckedIOException(new IOException("cannot write the audit file " + file));
    }
    ch.qos.logback.classic.Logger audit = context.getLogger("dengine.audit");
    audit.setLevel(Level.DEBUG);
    audit.setAdditive(false);
    audit.addAppender(appender);
  }

  private static RollingFileAppender<ILoggingEvent> rolling(LoggerContext context, Path file) {
    RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
    appender.setFile(file.toString());
    FixedWindowRollingPolicy files = new FixedWindowRollingPolicy();
    files.setContext(context);
    files.setParent(appender);
    files.setFileNamePattern(file + ".%i");
    files.setMinIndex(1);
    files.setMaxIndex(AUDIT_FILES);
    files.start();
    SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
    size.setContext(context);
    size.setMaxFileSize(new FileSize(AUDIT_BYTES));
    size.setCheckIncrement(Duration.buildBySeconds(1)); // it would look once a minute
    size.start();
    appender.setRollingPolicy(files);
    appender.setTriggeringPolicy(size);
    return appender;
  }

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (System.getProperty("logback.configurationFile") != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern(PATTERN);
    encoder.start();
    ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
    console.setContext(context);
    console.setName("stderr");
    console.setTarget("System.err");
    console.setEncoder(encoder);
    console.start();
    ch.qos.logback.classic.Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.toLevel(System.getProperty(LEVEL), Level.WARN));
    root.addAppender(console);
    // From libraries only log warnings and errors.
    context.getLogger("io.netty").setLevel(Level.WARN);
    context.getLogger("io.grpc").setLevel(Level.WARN);
    // Where there is only loopback it warns that the ids of channels are random.
    context.getLogger("io.netty.util.internal.MacAddressUtil").setLevel(Level.ERROR);
    // Off, however much else is logged, until it has a file.
    context.getLogger("dengine.audit").setLevel(Level.OFF);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }
}

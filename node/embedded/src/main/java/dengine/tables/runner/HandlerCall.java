package dengine.tables.runner;

import dengine.api.InvalidRequestException;
import dengine.json.RequestName;
import dengine.machine.service.CallContext;
import dengine.machine.service.ServiceTypes;
import dengine.tables.guard.Overrun;
import dengine.tables.guard.Watchdog;
import dengine.tables.schema.KeyFormat;
import dengine.tables.state.CallRows;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One run of a command's or a timer's handler. Everything that may run the application's code
/// happens in [#run], including the decoding of the request and the encoding of the result.
final class HandlerCall<S, E> implements Watchdog.Call {

  /// Null for a timer.
  final @Nullable Request request;

  /// Null for a timer.
  final Payload.@Nullable Call command;

  /// Null for a command.
  final TimerRows.@Nullable Stored timer;

  final CallRows rows;
  final CallContext<E> context;

  private final Definition<S, E> service;
  private final byte[] json;
  private final Consumer<@Nullable Overrun> onAbandoned;

  /// Set if a command is malformed or unknown, so that it has not run.
  @Nullable InvalidRequestException invalid;

  /// The result of a command that has succeeded.
  byte[] result = {};

  /// @param source a [Request] or a [TimerRows.Stored]
  /// @param command the request's payload
  HandlerCall(
      Definition<S, E> service,
      Object source,
      Payload.@Nullable Call command,
      CallRows rows,
      CallContext<E> context,
      Consumer<@Nullable Overrun> onAbandoned) {
    this.service = service;
    this.request = source instanceof Request asked ? asked : null;
    this.command = command;
    context.setCaller(command == null ? "" : command.user());
    this.timer = source instanceof TimerRows.Stored stored ? stored : null;
    this.json = command != null ? command.json() : Objects.requireNonNull(timer).timer().json();
    this.rows = rows;
    this.context = context;
    this.onAbandoned = onAbandoned;
  }

  void run() {
    if (request == null) {
      runTimer();
    } else {
      runCommand();
    }
    rows.requireNothingLost();
    for (CallContext.Change change : context.changes()) {
      // Fails here for an id that cannot be stored.
      if (change instanceof CallContext.Schedule schedule) {
        var unused = KeyFormat.utf8(schedule.timer().id());
      } else if (change instanceof CallContext.Cancel cancel) {
        var unused = KeyFormat.utf8(cancel.id());
      }
    }
  }

  private void runCommand() {
    ServiceTypes<S, E> types = service.types();
    Object parsed;
    try {
      parsed = types.parseCommand(json);
    } catch (InvalidRequestException unknown) {
      invalid = unknown;
      return;
    }
    var handler = Objects.requireNonNull(types.parts.commands.get(parsed.getClass()));
    result = types.encodeResult(parsed, handler.apply(state(), parsed, context));
  }

  private void runTimer() {
    Object content;
    try {
      content = service.types().timers.decode(json);
    } catch (IOException unknown) {
      throw new IllegalStateException(
          "this release cannot decode the timer: " + unknown.getMessage(), unknown);
    }
    var handler = Objects.requireNonNull(service.types().parts.timers.get(content.getClass()));
    handler.apply(state(), content, context);
  }

  private S state() {
    return service.state().bind(rows);
  }

  @Override
  public String name() {
    return RequestName.of(json);
  }

  @Override
  public long limitNanos() {
    return service.timeLimit().toNanos();
  }

  @Override
  public void end() {
    rows.end();
    context.end();
  }

  @Override
  public void abandoned(@Nullable Overrun overrun) {
    onAbandoned.accept(overrun);
  }
}

package dengine.tables.runner;

import dengine.api.service.CommandRejectedException;
import dengine.kv.rows.RowBatch;
import dengine.tables.call.CallContext;
import dengine.tables.call.Outcome;
import dengine.tables.call.ServiceTypes;
import dengine.tables.health.ServiceMonitor;
import dengine.tables.timeout.Overrun;
import dengine.tables.transaction.CallIndexes;
import dengine.tables.transaction.CallRows;
import dengine.tables.transaction.IndexGate;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.Layer;
import dengine.tables.untyped.StoredTables;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// What a runner does between a takeover and the first batch that fails: it runs commands and
/// timers, and collects their effects in batches. It is dropped as a whole, with everything that is
/// pending. Owned by the runner.
///
/// An epoch keeps parts of the service's state in memory, such as the [Header], and they run ahead
/// of the store. Nothing here can undo a call that has joined a batch. That is why one failed batch
/// ends the epoch, and the next one reads everything from the store again.
///
/// The runner drives each round like this:
///
/// 1. [#begin] takes the time of day.
/// 2. [#call] prepares a handler's run, with a private layer for its writes.
/// 3. [#finish] moves those writes to the open batch, or discards all of them; see [Ending].
/// 4. After any number of calls, [#seal] completes the batch for the log.
final class Epoch<S, E> {

  /// A clock that is set back by less leaves `Context.now` standing until it has caught up.
  private static final long MAX_STANDSTILL_MILLIS = 60_000;

  /// Subscribers and callers get this long to read what nothing else would have displaced.
  private static final long MIN_KEPT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// How a call has ended.
  private sealed interface Ending {}

  /// Its effects are in the open batch.
  private record Applied() implements Ending {}

  /// Its handler has declined it or has failed. That outcome is committed like any other.
  private record Thrown(Throwable cause) implements Ending {}

  /// It has left no trace, so that another attempt may succeed.
  private record Refused(Reply.Rejected reply) implements Ending {}

  /// The revision of the takeover.
  final long id;

  final PendingRows rows;
  final SpaceAccount.Share space;
  final BackgroundWork background;
  final Interventions interventions;
  final StartupJobs startup;
  final DueTimers due;
  ClusterClock clock;

  private final RunnerParts<S, E> parts;
  private final Definition<S, E> service;
  private final ServiceMonitor monitor;
  private final Header header;
  private final CallerRows callers;
  private final FeedRows feed;
  private final TimerRows timers;
  private final JobRows jobs;
  private final IdempotencyRows keys;
  private final BookkeepingRows bookkeeping;
  private final Admission admission;
  private final LeadingRelease release;
  private final CatalogRows indexes;
  private final Drops drops;
  private final Ids ids;
  private final MirrorLog mirror;

  /// Whose classes write the rows. A release that runs no commands must not store its own types.
  private final Definition<?, ?> writer;

  /// Whether no release has run the service before this epoch.
  private final boolean isNew;

  /// Null until an edit needs it, and after a drop.
  private @Nullable Editor editor;

  /// The number of commands that have run. An import rests for them, but not for timers, which
  /// get their share of the time from [Turns].
  private long commandCalls;

  /// The number of batches so far.
  long sequence;

  /// As of the current round.
  private long appliedIndex;

  /// Reads the service's state, and adds this release to its schema.
  ///
  /// @param rows opened after the takeover was applied
  Epoch(RunnerParts<S, E> parts, PendingRows rows, long id, ClusterClock clock) {
    this.parts = parts;
    this.service = parts.service();
    this.monitor = parts.monitor();
    this.rows = rows;
    this.id = id;
    this.clock = clock;
    this.header = Header.atTakeover(rows.layer, id);
    this.ids = new Ids(rows, header, id);
    this.callers = new CallerRows(rows, header, parts.capacities().callers());
    this.timers = new TimerRows(rows, header);
    this.keys = new IdempotencyRows(rows, header, service, clock.atMost(clock.appliedAt()));
    this.jobs = new JobRows(parts, rows, header, timers);
    this.isNew = !ReleaseCheck.isStored(rows.layer);
    this.release = LeadingRelease.register(service, rows, parts.indexes());
    boolean runs = release.obstacle() == null;
    this.writer = runs ? service : Definition.withoutClasses(service.name());
    this.indexes =
        new CatalogRows(rows, runs ? parts.indexes() : new IndexGate(writer.state().indexes()), id);
    this.startup = new StartupJobs(rows, timers, jobs, indexes, parts.indexes());
    this.drops = new Drops(parts, rows, header, indexes, callers);
    if (writer.hasClasses()) {
      indexes.becomeWriter();
    }
    // Last, because nothing closes the share if the constructor fails.
    this.space = parts.space().open(service.name(), parts.host(), parts.capacities().feedBytes());
    long origin = EventIds.newOrigin(parts, id);
    this.feed = new FeedRows(rows, header, space, origin);
    this.mirror = new MirrorLog(rows, parts.host(), writer, drops, space, origin);
    this.background = new BackgroundWork(rows, indexes, drops, mirror, space);
    this.bookkeeping = new BookkeepingRows(rows, space, service);
    this.admission = new Admission(space, header, feed, monitor, rows, keys, bookkeeping);
    this.due =
        new DueTimers(parts, rows, header, timers, jobs, startup, admission, () -> this.clock);
    this.interventions =
        new Interventions(
            parts, rows, header, callers, feed, due, keys, release, indexes, drops, mirror, space);
  }

  /// Prepares a round.
  void begin(long wallMillis, long now) {
    setTimeOfDay(wallMillis);
    appliedIndex = parts.host().appliedIndex();
    if (!drops.coversService()) {
      keys.dropExpired(clock.atLeast(now));
      keys.pack(clock.atLeast(now), space, parts);
    }
    if (release.obstacle() == null) {
      due.begin(isNew, now);
    }
    bookkeeping.measure();
    giveWayToData(now);
  }

  /// Has a batch drop spare events and old results if data needs their space, even if this service
  /// is idle.
  private void giveWayToData(long now) {
    reportBookkeeping();
    boolean hasRested = now - clock.proposedAt() >= MIN_KEPT_NANOS;
    if (mirror.needsBatch(hasRested)) {
      rows.open.commitEvenWithoutCalls();
    }
    if (hasRested
        && ((space.mustDropEvents() && feed.hasUnneededRow())
            || space.exceedsHalfOfFree(callers.resultBytes()))) {
      rows.open.commitEvenWithoutCalls();
    }
  }

  /// Lets other threads see when this runner has to be woken.
  private void reportBookkeeping() {
    long evictable = Math.max(callers.resultBytes(), bookkeeping.evictableBytes());
    space.keeps(header.keyBytes, Math.max(evictable, mirror.bytes()));
  }

  /// Whether the rows of this built-in service have to make way for data.
  boolean mustEvict(long now) {
    return !header.isPaused && release.obstacle() == null && bookkeeping.mustEvict(now);
  }

  /// The latest time of day that a handler has seen.
  long recordedTime() {
    return header.timeOfDay;
  }

  void setTimeOfDay(long wallMillis) {
    boolean hasGoneBack = wallMillis < header.timeOfDay - MAX_STANDSTILL_MILLIS;
    header.timeOfDay = hasGoneBack ? wallMillis : Math.max(header.timeOfDay, wallMillis);
    due.setTimeOfDay(wallMillis, hasGoneBack);
  }

  /// Whether this release has waited for a drop or a dry run, and has to take over again.
  boolean isOutdated() {
    return (release.awaitsDrop() && !drops.hasWork())
        || (release.awaitsDryRun() && parts.indexes().mayConvert());
  }

  private HandlerCall.Source sourceOf(Request request, Payload.OfRows edit) {
    if (editor == null) {
      editor =
          parts
              .editors()
              .create(
                  StoredTables.read(rows.layer),
                  // During a dry run, its classes may check a row, but must not rewrite it.
                  (release.awaitsDryRun() ? service : writer).state().type(),
                  release.lacksParts() || release.awaitsDryRun(),
                  space::room,
                  () -> commandCalls + monitor.queryCalls());
    }
    return new HandlerCall.OfEdit(request, edit, editor);
  }

  /// Returns what to run for a request. If it needs no handler, this responds, and returns null.
  HandlerCall.@Nullable Source dispatch(Request request, Payload payload, long now) {
    if (payload instanceof Payload.OfDrop) {
      editor = null;
    }
    var moment = new Interventions.Moment(clock.atLeast(now), id + sequence, appliedIndex);
    if (interventions.respond(request, payload, moment)) {
      return null;
    }
    return payload instanceof Payload.OfRows edit
        ? sourceOf(request, edit)
        : dispatchCommand(request, (Payload.Call) payload, now);
  }

  private HandlerCall.@Nullable Source dispatchCommand(
      Request request, Payload.Call command, long now) {
    KeyUses uses = keys.usesOf(command, clock.atLeast(now));
    Outcome earlier = uses.outcomeFor(command);
    if (earlier != null) {
      rows.open.calls++;
      respond(request, earlier);
      return null;
    }
    Reply early = startup.refusal();
    if (early != null) {
      request.replyTo().accept(early);
      return null;
    }
    return new HandlerCall.OfCommand(request, command, uses);
  }

  /// Whether a timer may be waiting for cluster time, which then has to be recorded in the log.
  boolean hasDelays() {
    return header.timers > 0 && timers.earliest(false) != Long.MAX_VALUE;
  }

  HandlerCall<S, E> call(
      HandlerCall.Source source, long now, Consumer<@Nullable Overrun> onAbandoned) {
    var moment = new CallContext.Moment(ids.next(), clock.atMost(now), header.timeOfDay);
    rows.open.calls++;
    CallIndexes own = indexes.begin(release.unknownFor(source));
    return new HandlerCall<>(service, source, own, moment, parts.clock(), now, onAbandoned);
  }

  /// Adds the effects of a call to the open batch, or its failure.
  ///
  /// @param thrown by the handler; null if it has returned
  /// @throws RuntimeException if the store has failed during the call
  void finish(HandlerCall<S, E> call, @Nullable Throwable thrown, long now) {
    background.called(call.startedAt, now);
    if ((thrown == null && wouldDisplaceTimer(call, now)) || endsBeforeHandler(call, thrown)) {
      return;
    }
    Ending ending = end(call, thrown, now);
    commandCalls += call.source instanceof HandlerCall.OfCommand ? 1 : 0;
    if (ending instanceof Refused) {
      dropSurplusResults();
    }
    switch (call.source) {
      // A dry run has no effect, so its response is not kept for a retry.
      case HandlerCall.OfEdit edit when edit.changes().isDryRun() && ending instanceof Applied ->
          rows.open.responses.add(
              new Batch.Response(edit.request(), new Outcome.Encoded(call.result)));
      case HandlerCall.OfRequest command -> finishRequest(call, command.request(), ending);
      case HandlerCall.OfTimer timer -> finishTimer(call, timer.stored(), ending, now);
      case HandlerCall.OfEviction unused -> finishEviction(call, ending, now);
    }
  }

  /// Responds to a command whose decoding has shown that it must not run.
  private boolean endsBeforeHandler(HandlerCall<S, E> call, @Nullable Throwable thrown) {
    if (!(call.source instanceof HandlerCall.OfCommand command)) {
      return false;
    }
    Outcome earlier = call.earlier; // an abandoned thread may still change it
    if (earlier != null) {
      respond(command.request(), earlier);
      return true;
    }
    if (thrown != null || call.malformed == null) {
      return false;
    }
    withdraw();
    command.request().replyTo().accept(new Reply.Rejected(Reply.Reason.INVALID, call.malformed));
    return true;
  }

  /// Discards a job's run and puts it off, if it would replace a timer that is about to run.
  private boolean wouldDisplaceTimer(HandlerCall<S, E> call, long now) {
    if (call.source instanceof HandlerCall.OfTimer source && call.rows.failure() == null) {
      TimerRows.Stored run = source.stored();
      var displaced = jobs.displacedBy(run.timer(), call.context.changes(), clock.atMost(now));
      if (displaced != null) {
        due.waitFor(displaced, run, now);
        return true;
      }
    }
    return false;
  }

  /// A refusal needs no batch, but only a batch drops the results that may be taking the space.
  private void dropSurplusResults() {
    if (callers.resultBytes() > space.keptResultBytes()) {
      rows.open.commitEvenWithoutCalls();
    }
  }

  private void finishRequest(HandlerCall<S, E> call, Request request, Ending ending) {
    switch (ending) {
      case Applied() -> respond(request, new Outcome.Encoded(call.result));
      case Thrown(Throwable cause) -> respond(request, failed(call, cause));
      // It only says that nothing has happened, which holds whether or not the batch commits.
      case Refused(Reply.Rejected reply) -> request.replyTo().accept(reply);
    }
  }

  private void finishTimer(
      HandlerCall<S, E> call, TimerRows.Stored timer, Ending ending, long now) {
    switch (ending) {
      case Applied() -> due.applied(call, timer, now);
      case Thrown(Throwable cause) -> due.failed(call, timer, cause, now);
      case Refused(Reply.Rejected why) -> due.refused(timer, why, now);
    }
  }

  private void finishEviction(HandlerCall<S, E> call, Ending ending, long now) {
    boolean hasFreedSpace = ending instanceof Applied && call.rows.growth() < 0;
    bookkeeping.evicted(hasFreedSpace, now);
    if (hasFreedSpace) {
      monitor.log.report(
          "rows-evicted", "", () -> "detail=\"they took half of the space that data leaves free\"");
    } else if (ending instanceof Thrown(Throwable cause)) {
      parts.report("timer-failed", "request=eviction", cause);
    } else if (call.rows.writtenRows() == 0) {
      withdraw();
    }
  }

  /// Takes back a call that has had no effect, or it would cause a log entry.
  private void withdraw() {
    rows.open.calls--;
    ids.giveBack();
  }

  /// Decides how a call has ended. A failed access and a missing index come before what the handler
  /// has thrown or returned, because it may have caught their exceptions.
  private Ending end(HandlerCall<S, E> call, @Nullable Throwable thrown, long now) {
    Throwable ofAccess = call.rows.failure();
    if (ofAccess instanceof RuntimeException ofStore) {
      throw ofStore;
    }
    if (ofAccess != null) {
      // An error, such as a stack overflow, may have struck in the middle of filling a cache.
      rows.layer.clearCaches();
      return new Thrown(ofAccess);
    }
    IndexGate.Obstacle obstacle = call.rows.obstacle();
    if (obstacle != null) {
      return new Refused(Reply.Rejected.of(obstacle));
    }
    if (thrown instanceof CommandRejectedException declined) {
      return keepRejection(call, declined, now);
    }
    if (thrown != null) {
      return new Thrown(thrown); // not kept under its key, so that a retry can succeed after a fix
    }
    if (call.invalid != null) {
      String why = String.valueOf(call.invalid.getMessage());
      return new Refused(new Reply.Rejected(Reply.Reason.INVALID, why));
    }
    try {
      return call.edited != null && call.edited.isVoid() ? new Applied() : takeEffect(call, now);
    } catch (TooLargeException tooLarge) {
      return new Thrown(tooLarge);
    }
  }

  /// Stores a rejection under the command's idempotency key, if it has one. A retry then gets the
  /// same rejection, even if the command would succeed by then.
  private Ending keepRejection(HandlerCall<S, E> call, CommandRejectedException why, long now) {
    List<RowBatch.Write> kept = keyWrites(call, ServiceTypes.rejected(why), now);
    Reply.Rejected full =
        admission.admit(call, Admission.Demand.ofKey(IdempotencyRows.growth(kept)));
    if (full != null) {
      return new Refused(full);
    }
    kept.forEach(rows::add);
    return new Thrown(why);
  }

  /// Collects all effects of a call in its private layer, and moves them to the open batch if they
  /// fit into a log entry, the feed and the quota.
  private Ending takeEffect(HandlerCall<S, E> call, long now) throws TooLargeException {
    Layer writes = call.rows.finish();
    TimerRows.Changes timerChanges = changeTimers(call, writes);
    List<byte[]> events = eventsOf(call);
    List<RowBatch.Write> kept = keyWrites(call, new Outcome.Encoded(call.result), now);
    kept.forEach(writes::put);
    var demand =
        new Admission.Demand(
            call.rows.growth() + timerChanges.growth(),
            FeedRows.bytesOf(events),
            IdempotencyRows.growth(kept),
            call.result.length);
    requireFits(writes, demand.events() + demand.result());
    Reply.Rejected full = admission.admit(call, demand);
    if (full != null) {
      return new Refused(full);
    }
    addToBatch(call, writes, timerChanges, events);
    jobs.applied(call, clock.atMost(call.startedAt));
    return new Applied();
  }

  private TimerRows.Changes changeTimers(HandlerCall<S, E> call, Layer writes) {
    TimerRows.Changes changes = timers.change(writes);
    // First, so that a timer's handler can schedule its own id again.
    if (call.source instanceof HandlerCall.OfTimer fired && !RowJobs.continues(call)) {
      changes.cancel(fired.stored().timer().id());
    }
    for (CallContext.Change change : call.context.changes()) {
      switch (change) {
        case CallContext.Schedule schedule ->
            changes.set(new TimerRows.Stored(schedule.timer(), 0));
        case CallContext.Cancel cancel -> changes.cancel(cancel.id());
        case CallContext.Publish unused -> {}
      }
    }
    return changes;
  }

  private static List<byte[]> eventsOf(HandlerCall<?, ?> call) {
    List<byte[]> events = new ArrayList<>();
    for (CallContext.Change change : call.context.changes()) {
      if (change instanceof CallContext.Publish publish) {
        events.add(publish.json());
      }
    }
    return events;
  }

  /// From here on, later calls see the effects, and only dropping the epoch undoes them.
  private void addToBatch(
      HandlerCall<S, E> call, Layer writes, TimerRows.Changes timerChanges, List<byte[]> events) {
    rows.addAll(writes);
    timerChanges.commit();
    if (!writer.hasClasses()) {
      indexes.becomeWriter(); // so that the application checks how it reads these rows
    }
    indexes.written(call.rows);
    events.forEach(feed::add);
    if (call.edited != null) {
      ids.avoid(call.edited.keys());
    }
  }

  private List<RowBatch.Write> keyWrites(HandlerCall<S, E> call, Outcome outcome, long now) {
    return call.command == null
        ? List.of()
        : keys.writesFor(call.command, outcome, clock.atMost(now));
  }

  /// Keeps the outcome under the request's ticket, so that a retry is not run again. The caller
  /// gets it once the batch is applied.
  private void respond(Request request, Outcome outcome) {
    callers.add(request.ticket(), outcome, appliedIndex);
    rows.open.responses.add(new Batch.Response(request, outcome));
  }

  private static void requireFits(Layer writes, long otherBytes) throws TooLargeException {
    long bytes = otherBytes;
    for (RowBatch.Write write : writes.writes()) {
      bytes += write.bytes();
    }
    if (bytes > CallRows.MAX_BYTES) {
      throw new TooLargeException(bytes);
    }
  }

  /// A call's effects would not fit into a log entry.
  private static final class TooLargeException extends Exception {
    private static final long serialVersionUID = 1L;

    TooLargeException(long bytes) {
      super(
          ("the rows, timers, events and result have %d bytes, permitted: %d;"
                  + " to split the command, %s")
              .formatted(bytes, CallRows.MAX_BYTES, CallContext.HOW_TO_SPLIT));
    }
  }

  private Outcome failed(HandlerCall<S, E> call, Throwable problem) {
    if (problem instanceof CommandRejectedException why) {
      return ServiceTypes.rejected(why);
    }
    monitor.failed(call.name());
    try (var unused = call.enterTrace()) {
      Outcome outcome = parts.outcomeOf(RunnerParts.CallKind.COMMAND, call.name(), problem);
      return outcome instanceof Outcome.Failed failed
          ? new Outcome.Failed(failed.message(), problem, call.copyOf(problem))
          : outcome;
    }
  }

  /// Completes the open batch, and opens the next one. The callers' outcomes, the events and the
  /// header are written here, once for all calls of the batch.
  Batch seal() {
    sequence++;
    callers.seal(id + sequence, space.keptResultBytes());
    boolean dropsMore = feed.seal();
    mirror.seal(header.timeOfDay);
    reportBookkeeping();
    header.check();
    rows.put(Keys.of(Keys.HEADER), header.encode());
    Batch sealed = rows.open;
    rows.open = new Batch();
    if (dropsMore) {
      rows.open.commitEvenWithoutCalls();
    }
    return sealed;
  }
}

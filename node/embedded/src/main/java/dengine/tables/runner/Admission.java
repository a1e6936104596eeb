package dengine.tables.runner;

import dengine.kv.rows.RowBatch.Write;
import dengine.machine.service.ConsumerCall;
import dengine.machine.service.ServiceMonitor;
import dengine.tables.runner.SpaceAccount.Rank;
import dengine.tables.state.CallRows;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Decides whether the feed and the quota have room for what a call has done. Owned by the runner.
final class Admission {

  /// What a call would add to the store.
  ///
  /// @param data by how much its rows and timers grow; may be negative
  /// @param timers by how many the pending timers grow, without the one that has fired
  /// @param key the rows of its idempotency key
  record Demand(
      CallRows.Counts rows,
      long data,
      long timers,
      long events,
      long key,
      long result,
      Collection<Write> writes) {

    /// Of a command that has no other effect.
    static Demand ofKey(long bytes) {
      return new Demand(new CallRows.Counts(0, 0, 0), 0, 0, 0, bytes, 0, List.of());
    }
  }

  private final SpaceAccount.Share space;
  private final Header header;
  private final FeedRows feed;
  private final ServiceMonitor monitor;
  private final PendingRows rows;
  private final IdempotencyRows keys;

  Admission(
      SpaceAccount.Share space,
      Header header,
      FeedRows feed,
      ServiceMonitor monitor,
      PendingRows rows,
      IdempotencyRows keys) {
    this.space = space;
    this.header = header;
    this.feed = feed;
    this.monitor = monitor;
    this.rows = rows;
    this.keys = keys;
  }

  /// Claims the space for a call, or returns why the call must have no effect.
  Reply.@Nullable Rejected admit(HandlerCall<?, ?> call, Demand demand) {
    long neededEvents = header.consumers.isEmpty() ? 0 : demand.events;
    Rank rank = rankOf(call.source, demand, neededEvents > 0);
    if (demand.events > 0 && !mayPublish(call.source, rank)) {
      return new Reply.Rejected(Reply.Reason.OVERLOAD, header.summary().whyFeedIsFull());
    }
    boolean freesSpace = demand.data + demand.key + neededEvents <= 0;
    if (demand.key > 0) {
      long keyBytes = header.keyBytes + demand.key;
      if (!space.mayKeepKeys(keyBytes + keyBytes / 4, false)) {
        keys.warnOfSize();
      }
      if (!space.mayKeepKeys(keyBytes, freesSpace)) {
        return outOfQuota(keys.whyFull());
      }
    }
    // Within their share, keys only count against a command that adds data. A key may well be
    // larger than the job that its command works off.
    long key = demand.data <= 0 || rank.worksOffBacklog() ? 0 : demand.key;
    var claim =
        new SpaceAccount.Claim(
            rank,
            consumerOf(call.source) != null,
            demand.data + key,
            neededEvents,
            demand.key - key + demand.events - neededEvents + demand.result,
            demand.writes);
    if (!space.claim(claim, call::name)) {
      return outOfQuota(
          ("%s needs %d more bytes, but the cluster's data has reached its limit of %d bytes;"
                  + " %s, or raise limits.max_data_size on all nodes")
              .formatted(call.name(), claim.needed(), space.limitBytes(), remedy(rank)));
    }
    if (claim.needed() > 0 && rank == Rank.ORDINARY) {
      monitor.outOfQuota(false);
    }
    header.keyBytes += demand.key;
    rows.open.claimed += claim.bytes();
    return null;
  }

  private String remedy(Rank rank) {
    if (header.isPaused) {
      return "delete data, run `dengine service resume` so that timers and consumers free space";
    }
    return rank.worksOffBacklog()
        ? "retry once workers, timers and consumers have freed space"
        : "delete data";
  }

  private Reply.Rejected outOfQuota(String why) {
    monitor.outOfQuota(true);
    return new Reply.Rejected(Reply.Reason.QUOTA, why);
  }

  /// A full feed holds back its producers. Consumers and timers go on until it is jammed, and then
  /// only a consumer that the feed is waiting for. While the data is over its quota, the feed's
  /// consumer may be waiting for space, so the calls that free some go on too.
  private boolean mayPublish(HandlerCall.Source source, Rank rank) {
    if (source instanceof HandlerCall.OfTimer) {
      return true; // no timer runs while the feed is jammed
    }
    ConsumerCall consumer = consumerOf(source);
    return !feed.exceeds(consumer == null ? 1 : FeedRows.JAMMED)
        || (rank.worksOffBacklog() && rank != Rank.DRAINING && space.dataIsOverQuota())
        || (consumer != null && consumer.passes(monitor));
  }

  private static @Nullable ConsumerCall consumerOf(HandlerCall.Source source) {
    return source instanceof HandlerCall.OfCommand command ? command.request().consumer() : null;
  }

  private static Rank rankOf(HandlerCall.Source source, Demand demand, boolean addsNeededEvents) {
    CallRows.Counts rows = demand.rows;
    boolean removes = rows.removed() > 0 || demand.timers < 0;
    boolean isFromOutside = source instanceof HandlerCall.OfRequest && consumerOf(source) == null;
    if (rows.added() > rows.removed()) {
      boolean mayTakeJob = rows.changed() > 0 && demand.timers > 0;
      return removes ? Rank.CHANGING : isFromOutside && !mayTakeJob ? Rank.ORDINARY : Rank.ADDING;
    }
    if (removes && demand.timers <= 0) {
      return Rank.REMOVING;
    }
    if (!isFromOutside) {
      return Rank.DRAINING;
    }
    boolean touchesRows = removes || rows.changed() > 0;
    if (demand.timers > 0) {
      return touchesRows ? Rank.CLAIMING : Rank.ORDINARY;
    }
    return touchesRows && demand.data > 0 && !addsNeededEvents ? Rank.CHANGING : Rank.PUBLISHING;
  }
}

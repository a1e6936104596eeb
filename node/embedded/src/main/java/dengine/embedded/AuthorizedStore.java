package dengine.embedded;

import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.NotFoundException;
import dengine.api.OutcomeUnknownException;
import dengine.api.Page;
import dengine.api.PermissionDeniedException;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.Role;
import dengine.api.Scan;
import dengine.api.Transaction;
import dengine.api.Values;
import dengine.api.Watch;
import dengine.api.WatchOptions;
import dengine.api.WriteNumber;
import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.kv.Command;
import dengine.kv.CompactCommand;
import dengine.kv.Limits;
import dengine.kv.TransactionCommand;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.kv.access.CallerCommand;
import dengine.kv.access.GuardedStore;
import dengine.kv.lease.ForgottenReads;
import dengine.kv.lease.LeaseCommand;
import dengine.kv.lease.NumberedCommand;
import dengine.kv.watch.Watched;
import dengine.kv.watch.Watches;
import dengine.raft.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Enforces one caller's permissions on a node's store. The application has full access. Other
/// callers are checked against the rules at the revision of each read or write.
///
/// Requests of the blocking and the asynchronous client are both validated here, and rejected with
/// [InvalidRequestException] if they exceed the store's limits. A read method only validates: it
/// returns the lookup, which the client runs once the read policy is satisfied.
///
/// @param caller null for the application
/// @param gate closed while the node may not know the rules
/// @param queues runs the asynchronous reads that would stall a thread of the node
/// @param number identifies a deduplicated write; otherwise null
/// @param delivery where the futures of the asynchronous client complete
/// @param largeQueries whether queries may exceed the usual size of a response
record AuthorizedStore(
    GuardedStore store,
    Node node,
    Watches watches,
    AccessGate gate,
    ReadQueues queues,
    @Nullable Caller caller,
    Route route,
    @Nullable WriteNumber number,
    Delivery delivery,
    boolean largeQueries)
    implements NodeReads.Reader {

  /// The same store for a write that may come more than once.
  AuthorizedStore numbered(WriteNumber which) {
    return new AuthorizedStore(
        store, node, watches, gate, queues, caller, route, which, delivery, largeQueries);
  }

  /// The same store for another caller.
  AuthorizedStore as(Caller other) {
    return new AuthorizedStore(
        store, node, watches, gate, queues, other, route, null, delivery, largeQueries);
  }

  /// The same store with futures that complete on other threads.
  AuthorizedStore withDelivery(Delivery other) {
    return new AuthorizedStore(
        store, node, watches, gate, queues, caller, route, number, other, largeQueries);
  }

  /// The same store with commands that the leader gets, whichever node that is.
  AuthorizedStore viaLeader() {
    return new AuthorizedStore(
        store,
        node,
        watches,
        gate,
        queues,
        caller,
        Route.VIA_LEADER,
        number,
        delivery,
        largeQueries);
  }

  AuthorizedStore withLargeQueries() {
    return new AuthorizedStore(
        store, node, watches, gate, queues, caller, route, number, delivery, true);
  }

  boolean hasCaughtUp() {
    return gate.isOpen(store, node);
  }

  /// On a restarted node, a watch without a start revision would report the replayed log as new
  /// changes. An application may open its watches before its node has a leader, and gets them.
  /// A node that is being repaired starts no watch at all, because its history may be wrong.
  private void checkStart(WatchOptions options) {
    var unused = NodeReads.hasRegainedState(node, caller == null || options.fromRevision() != 0);
  }

  /// The command as it travels through the log.
  ///
  /// @throws PermissionDeniedException if it would be refused now: that spares the log. The last
  ///     word is spoken where it is applied
  /// @throws NodeException.Refused for a caller, if this node does not lead, or has just been
  ///     elected and may not know all rules
  byte[] encode(Command command) {
    store.limits().check(command);
    return encodeUnchecked(command);
  }

  /// Encodes a command without checking the limits, which forbid the key of the access rules.
  byte[] encodeUnchecked(Command command) {
    requireRules();
    return signed(
        numbered(forAllMembers(command).encode()),
        (rules, asking) ->
            command.key().length() == 0 || rules.mayWrite(asking, command.key())
                ? Optional.empty()
                : Optional.of("write " + command.key()));
  }

  /// Version 1 of the store, which release 0.1.0 runs, has neither leases nor writes that keep a
  /// deadline. While the cluster is at that version, such a write gets the key's remaining time to
  /// live instead. A node that has applied nothing does not know the version yet, and leaves the
  /// check to the leader.
  boolean needsRemainingTtl(Command command) {
    return command.keepsDeadline()
        && !store.hasRules()
        && node.appliedIndex() > 0
        && node.membership().membership().version().stateMachine() == 1;
  }

  private Command forAllMembers(Command command) {
    if (!needsRemainingTtl(command)) {
      return command;
    }
    if (route == Route.VIA_LEADER && !node.isLeading()) {
      // Waiting for a read index here would let later asynchronous writes overtake this one.
      throw new ClusterUnavailableException(
          "the cluster version is too old for an asynchronous TimeToLive.KEEP through a follower;"
              + " finish the upgrade, send this write to the leader, or use the blocking client");
    }
    requireLeadership();
    return withRemainingTtl(command);
  }

  /// The command for all members, see [#needsRemainingTtl]. The store must be up to date.
  Command withRemainingTtl(Command command) {
    if (!needsRemainingTtl(command)) {
      return command;
    }
    long left = store.timeLeft(command.key());
    return switch (command) {
      case Command.Put put -> new Command.Put(put.key(), put.value(), left);
      case Command.CompareAndSwap swap ->
          new Command.CompareAndSwap(swap.key(), swap.expected(), swap.value(), left);
      case Command.Delete delete -> delete;
    };
  }

  /// The transaction as it travels through the log.
  ///
  /// @throws PermissionDeniedException as for a command
  /// @throws NodeException.Refused as for a command
  byte[] encode(Transaction transaction) {
    store.limits().check(transaction);
    requireRules();
    TransactionCommand command = new TransactionCommand(transaction);
    // Release 0.2.0 would skip it as malformed.
    if (command.parts() > Limits.MOST_PARTS && guaranteedVersion() < 2) {
      throw new InvalidRequestException(
          "parts of a transaction, including nested transactions",
          command.parts(),
          "0 to " + Limits.MOST_PARTS + " below cluster version 2.2; finish the upgrade");
    }
    return signed(
        numbered(command.encode()), (rules, asking) -> rules.forbidden(asking, transaction));
  }

  /// The lowest store version under which a command proposed now can be applied. A leader appends
  /// the command after its newest configuration, but a follower's may still be truncated.
  private int guaranteedVersion() {
    var configuration = node.isLeading() ? node.membership() : node.committedMembership();
    return configuration.membership().version().stateMachine();
  }

  /// The request as it travels through the log.
  byte[] encode(LeaseRequest request) {
    requireRules();
    return signed(new LeaseCommand(request).encode(), (unused, ignored) -> Optional.empty());
  }

  /// A compaction as it travels through the log.
  ///
  /// @throws InvalidRequestException for a revision in the future
  byte[] encodeCompaction(long revision) {
    requireRules();
    if (revision < 0 || revision > store.revision()) {
      throw new InvalidRequestException("revision", revision, "0 to " + store.revision());
    }
    return signed(
        new CompactCommand(revision).encode(),
        (rules, asking) ->
            rules.isAdministrator(asking)
                ? Optional.empty()
                : Optional.of("compact the history: that requires the role " + Role.ADMIN));
  }

  private byte[] numbered(byte[] plain) {
    WriteNumber which = number;
    if (which == null) {
      return plain;
    }
    long owner = caller == null ? 0 : NumberedCommand.ownerOf(caller.user());
    return new NumberedCommand(which.session(), which.number(), which.answered(), owner, plain)
        .encode();
  }

  /// The command with its caller, if the rules may have to decide about it.
  ///
  /// @param refused what of it the caller may not do
  private byte[] signed(byte[] plain, BiFunction<AccessRules, Caller, Optional<String>> refused) {
    Caller asking = caller;
    if (asking == null) {
      return plain;
    }
    store.checkLeasesUntilUpgraded(asking, plain);
    AccessRules rules = store.rules();
    if (route == Route.VIA_LEADER) {
      // This node may know old rules, or none. Where the command is applied, the present ones hold.
      return new CallerCommand(asking, plain).encode();
    }
    if (rules.isEmpty()) {
      return plain;
    }
    // Even if nobody has to sign in now: that may change before the command is applied.
    refused
        .apply(rules, asking)
        .ifPresent(
            what -> {
              throw rules.refusal(asking, what);
            });
    return new CallerCommand(asking, plain).encode();
  }

  /// Replicates an encoded command, and waits for its result.
  ///
  /// @throws NodeException if there is no result
  /// @throws DEngineException if the result is an error
  Object propose(byte[] command, Duration deadline) {
    Object result =
        switch (route) {
          case THIS_NODE -> node.propose(command, deadline);
          case VIA_LEADER -> node.proposeViaLeader(command, deadline);
        };
    DEngineException error = errorIn(result);
    if (error != null) {
      throw error;
    }
    return Objects.requireNonNull(result);
  }

  /// The error that the store has returned as a command's result; null for any other result.
  @Nullable DEngineException errorIn(@Nullable Object result) {
    if (result instanceof NotFoundException ended && ended.isSession() && isApplication()) {
      // A remote client knows whether it has sent a write before, and decides that itself.
      return new OutcomeUnknownException(
          ended.getMessage() + ": this attempt had no effect, an earlier one may have");
    }
    if (result instanceof ForgottenReads known) {
      return NodeErrors.of(known);
    }
    return result instanceof DEngineException refused ? refused : null;
  }

  /// A leader that has just been elected may not know all rules.
  private void requireRules() {
    if (caller != null && route == Route.THIS_NODE) {
      requireLeadership();
    }
  }

  private void requireLeadership() {
    if (!node.isLeading()) {
      int leader = node.role().leader();
      throw new NodeException.Refused(new Refusal.NotLeader(leader == node.id() ? 0 : leader));
    }
  }

  Supplier<Optional<KeyValue>> lookup(Bytes key) {
    store.limits().checkKey(key);
    return () -> {
      Optional<KeyValue> found = store.get(key);
      checkRead(key);
      return found;
    };
  }

  Supplier<Values> lookup(List<Bytes> keys) {
    store.limits().checkKeys(keys);
    return () -> {
      Values found = store.getMany(keys);
      keys.forEach(this::checkRead);
      return found;
    };
  }

  Supplier<Page> lookup(Scan scan) {
    store.limits().checkScan(scan);
    return () -> {
      Page found = store.scan(scan);
      checkReadAll(scan.prefix());
      return found;
    };
  }

  Supplier<RangeResult> lookup(RangeQuery query) {
    store.limits().checkRange(query.keys());
    return () -> {
      RangeResult found =
          largeQueries ? queues.largeQueries().query(store, query) : store.query(query);
      checkReadAll(query.keys());
      return found;
    };
  }

  /// Whether the caller is the application itself, which has its own threads to spend.
  @Override
  public boolean isApplication() {
    return caller == null;
  }

  /// Whether [#withKeys] has more to say about a lease than the log's answer.
  boolean lacksKeys(LeaseStatus lease) {
    return lease.keys().isEmpty() && store.keysOfLease(lease.id()) > 0;
  }

  /// A lease with those of its keys that the caller may read; nothing if it has ended.
  List<LeaseStatus> withKeys(LeaseStatus lease) {
    Optional<LeaseStatus> now = store.lease(lease.id());
    if (now.isEmpty()) {
      return List.of();
    }
    AccessRules rules = store.rules();
    Caller asking = caller;
    List<Bytes> keys =
        now.get().keys().stream()
            .filter(key -> asking == null || rules.mayRead(asking, key))
            .toList();
    return List.of(new LeaseStatus(lease.id(), lease.timeToLive(), lease.remaining(), keys));
  }

  /// As of the last entry that was applied.
  Supplier<Optional<Duration>> lookupTimeLeft(Bytes key) {
    store.limits().checkKey(key);
    return () -> {
      long millis = store.timeLeft(key);
      checkRead(key);
      return millis == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(millis));
    };
  }

  List<LeaseStatus> leases() {
    List<LeaseStatus> found = store.leases();
    AccessRules rules = store.rules();
    if (caller != null && !rules.isAdministrator(caller) && !rules.knows(caller)) {
      throw rules.refusal(caller, "see leases");
    }
    return found;
  }

  /// Begins a watch, which ends when the caller loses the right.
  CompletableFuture<Watch> watch(Watched what, WatchOptions options) {
    if (what.prefix()) {
      store.limits().checkPrefix(what.bytes());
      checkReadAll(what.bytes());
    } else {
      store.limits().checkKey(what.bytes());
      checkRead(what.bytes());
    }
    checkStart(options);
    Caller asking = caller;
    return asking == null
        ? watches.watch(what, options)
        : watches.watch(what, options, () -> mayWatch(asking, what));
  }

  /// The same for a range.
  CompletableFuture<Watch> watch(KeyRange keys, WatchOptions options) {
    store.limits().checkRange(keys);
    checkReadAll(keys);
    checkStart(options);
    Caller asking = caller;
    return watches.watchRange(
        keys, options, () -> asking == null || store.rules().mayReadAll(asking, keys));
  }

  private boolean mayWatch(Caller asking, Watched what) {
    AccessRules rules = store.rules();
    return what.prefix()
        ? rules.mayReadAll(asking, what.bytes())
        : rules.mayRead(asking, what.bytes());
  }

  // After the lookup, see GuardedStore: the rules are at least as new as what was read.

  private void checkRead(Bytes key) {
    AccessRules rules = store.rules();
    if (caller != null && !rules.mayRead(caller, key)) {
      throw rules.refusal(caller, "read " + key);
    }
  }

  private void checkReadAll(Bytes prefix) {
    AccessRules rules = store.rules();
    if (caller != null && !rules.mayReadAll(caller, prefix)) {
      throw rules.refusal(caller, "read all keys that start with \"" + prefix + '"');
    }
  }

  private void checkReadAll(KeyRange keys) {
    AccessRules rules = store.rules();
    if (caller != null && !rules.mayReadAll(caller, keys)) {
      throw rules.refusal(caller, "read all keys of " + keys);
    }
  }
}

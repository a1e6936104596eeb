package dengine.machine;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Query;
import dengine.machine.definition.ServiceParts;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// Defines a replicated service: its state, and the functions that commands, timers and queries run
/// on it. A `ServiceReplica` runs it, and callers in other processes use a `ReplicaClient`.
///
/// ```java
/// Service<Seats, SeatEvent> service =
///     Service.of("seats", Seats::new, SeatEvent.class)
///         .command(Hold.class, Seats::hold)
///         .timer(Expire.class, Seats::expire)
///         .query(FreeSeats.class, Seats::free);
/// ```
///
/// The state is an ordinary object that needs no locks. Its fields are saved as JSON, and so are
/// commands, results, timers and events; [Codec#json] lists the supported types. The functions must
/// be deterministic, and must not return a mutable part of the state. Where order matters, use
/// lists and linked or sorted collections: the order of a `HashMap` may change with a restart.
///
/// A service is immutable: each method returns a new one.
///
/// @param <S> the state
/// @param <E> the events: a record, or a sealed interface of records
public final class Service<S, E> {

  /// Applies a command to the state, and returns its result.
  @FunctionalInterface
  public interface Operation<S, C, R extends @Nullable Object, E> {
    /// Runs on every node.
    ///
    /// @throws CommandRejectedException to decline the command; any other exception is a bug
    R apply(S state, C command, Context<E> context);
  }

  /// Applies a timer, or a command without a result, to the state.
  @FunctionalInterface
  public interface Action<S, C, E> {
    /// Runs on every node.
    ///
    /// @throws CommandRejectedException to decline a command; any other exception is a bug
    void apply(S state, C command, Context<E> context);
  }

  private final ServiceParts<S, E, Context<E>> parts;

  private Service(ServiceParts<S, E, Context<E>> parts) {
    this.parts = parts;
  }

  /// Starts the definition of a service.
  ///
  /// @param name identifies the service. A node rejects data and peers with another name
  /// @param factory creates a new, empty state each time it is called
  public static <S, E> Service<S, E> of(String name, Supplier<S> factory, Class<E> events) {
    return new Service<>(new ServiceParts<>(name, factory, events));
  }

  /// Starts the definition of a service that publishes no events.
  public static <S> Service<S, Void> of(String name, Supplier<S> factory) {
    return of(name, factory, Void.class);
  }

  /// Adds a command.
  public <C extends Record & Command<R>, R extends @Nullable Object> Service<S, E> command(
      Class<C> type, Operation<S, C, R, E> operation) {
    return with(
        next ->
            add(
                next.commands,
                type,
                (state, command, context) -> operation.apply(state, type.cast(command), context)));
  }

  /// Adds a command that has no result.
  public <C extends Record & Command<Void>> Service<S, E> action(
      Class<C> type, Action<S, C, E> action) {
    return with(
        next ->
            add(
                next.commands,
                type,
                (state, command, context) -> {
                  action.apply(state, type.cast(command), context);
                  return null;
                }));
  }

  /// Adds a kind of timer for [Context#schedule]. Callers cannot submit it. If the action throws,
  /// that is logged as a bug, and the timer does not fire again.
  public <T extends Record> Service<S, E> timer(Class<T> type, Action<S, T, E> action) {
    return with(
        next ->
            add(
                next.timers,
                type,
                (state, timer, context) -> action.apply(state, type.cast(timer), context)));
  }

  /// Adds a query. Commands wait while it runs, so keep it short. It may run more than once, and at
  /// the same time as other queries, so it must not change the state.
  public <Q extends Record & Query<R>, R extends @Nullable Object> Service<S, E> query(
      Class<Q> type, BiFunction<S, Q, R> function) {
    return with(
        next -> add(next.queries, type, (state, query) -> function.apply(state, type.cast(query))));
  }

  /// Declares a version of the service for a rolling upgrade; the first one is 1. The cluster moves
  /// to it once every member runs a release that declares it. Until [Context#version] says so,
  /// behave as the old release did.
  ///
  /// @param introduced the commands, timers and events that are new in this version. They cannot be
  ///     used earlier
  public Service<S, E> version(int version, Class<?>... introduced) {
    if (version <= parts.version) {
      throw new IllegalArgumentException(
          "version = %d, permitted: more than %d; declare versions in ascending order"
              .formatted(version, parts.version));
    }
    return with(
        next -> {
          next.version = version;
          Arrays.stream(introduced).forEach(type -> add(next.since, type, version));
        });
  }

  /// Says which values of an existing command, timer or event need the version that was declared
  /// last. Use it when you add a component or an enum constant: a node of the old release would
  /// stop at such a command, because it cannot decode it.
  ///
  /// @param usesNewPart may look at nothing but the value
  public <T extends Record> Service<S, E> extended(Class<T> type, Predicate<T> usesNewPart) {
    int version = parts.version;
    if (version == 1) {
      throw new IllegalStateException("declare the new version first, with Service.version");
    }
    return with(
        next -> {
          next.extended.add(type);
          next.requirements.add(
              value -> type.isInstance(value) && usesNewPart.test(type.cast(value)) ? version : 1);
        });
  }

  /// Saves the state with this codec instead of as JSON. Nodes then compare their states only if
  /// there is a [#digest].
  public Service<S, E> stateCodec(Codec<S> codec) {
    return with(
        next -> next.stateCodec = new ServiceParts.StateCodec<>(codec::encode, codec::decode));
  }

  /// Replaces the default digest, which covers only a state of up to 20,000 values. See
  /// [SimpleStateMachine#digest] for the rules.
  public Service<S, E> digest(ToLongFunction<S> digest) {
    return with(next -> next.digest = Objects.requireNonNull(digest, "digest"));
  }

  /// Lets a node save its state in the background. Otherwise commands wait while it does, and the
  /// nodes take turns.
  ///
  /// @param view quickly returns a copy of the state that later commands do not change. It must
  ///     keep the order of linked maps and sets, which `Map.copyOf` and `Set.copyOf` do not
  public Service<S, E> snapshotView(UnaryOperator<S> view) {
    return with(next -> next.view = Objects.requireNonNull(view, "view"));
  }

  /// Sets the memory for pending timers, 64 MiB by default. While they need more, the kinds of
  /// command that set timers are rejected. A timer counts as its id, its JSON and 200 bytes.
  public Service<S, E> maxTimerBytes(long bytes) {
    if (bytes < 1) {
      throw new IllegalArgumentException("maxTimerBytes = " + bytes + ", permitted: 1 or more");
    }
    return with(next -> next.maxTimerBytes = bytes);
  }

  /// A copy of the definition. Internal: public for the package that runs it.
  ///
  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings("InvalidBlockTag")
  public ServiceParts<S, E, Context<E>> parts() {
    return parts.copy();
  }

  private Service<S, E> with(Consumer<ServiceParts<S, E, Context<E>>> change) {
    ServiceParts<S, E, Context<E>> next = parts.copy();
    change.accept(next);
    return new Service<>(next);
  }

  private static <F> void add(Map<Class<?>, F> known, Class<?> type, F value) {
    if (known.putIfAbsent(type, value) != null) {
      throw new IllegalArgumentException(type.getName() + " was already added");
    }
  }
}

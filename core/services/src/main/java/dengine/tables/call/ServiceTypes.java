package dengine.tables.call;

import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.ResultUnavailableException;
import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Query;
import dengine.json.CommandJson;
import dengine.json.Json;
import dengine.json.NullRules;
import dengine.json.OmittedComponents;
import dengine.json.ResponseFormat;
import dengine.json.TypeGraph;
import dengine.machine.Codec;
import dengine.machine.Context;
import dengine.machine.definition.ServiceParts;
import dengine.machine.log.Callbacks;
import dengine.machine.log.FailureLog;
import dengine.machine.log.TimeLimitedCalls;
import dengine.machine.session.MachineName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The functions of a service and the formats of its types. Creating it checks them, so that a
/// mistake stops the start of a node and not a command. Thread-safe.
public final class ServiceTypes<S, E> {

  /// The limit of an event, a timer, or a result for a remote caller.
  public static final int MAX_JSON_BYTES = 1 << 20;

  /// Follows the JSON of a command; see [#asUnsigned]. It is whitespace, so parsers ignore it.
  private static final byte UNSIGNED = '\t';

  private static final int MAX_MESSAGE_LENGTH = 4096;
  private static final int MAX_DETAIL_LENGTH = 512;

  public final ServiceParts<S, E, Context<E>> parts;
  public final FailureLog log;

  public final OutsideWrites outsideWrites;
  public final CallObserver observer;

  public final ExceptionCopies exceptions;
  /// For the application's code outside of handlers, with their time limit.
  public final TimeLimitedCalls limited;

  public final Json<Object> commands;
  public final Json<Object> timers;
  private final CommandJson forLeader;
  private final Json<Object> queries;
  private final @Nullable Json<E> events;
  private final Map<Class<?>, Json<@Nullable Object>> commandResults = new HashMap<>();
  private final Map<Class<?>, Json<@Nullable Object>> queryResults = new HashMap<>();
  private volatile @Nullable NullRules nullRules;

  /// Takes a copy of a service's parts, which must not change afterwards.
  ///
  /// @throws IllegalArgumentException if a type is not supported
  public ServiceTypes(ServiceParts<S, E, Context<E>> parts) {
    this.parts = parts;
    this.observer = new CallObserver(parts.name);
    this.log = FailureLog.ofService(MachineName.requireValid(parts.name), observer);
    this.outsideWrites = new OutsideWrites(parts.name);
    this.limited = new TimeLimitedCalls(parts.tables.timeLimit());
    this.exceptions = new ExceptionCopies(parts, log);
    this.commands = Json.variantsOf(parts.commands.keySet());
    this.forLeader = new CommandJson(commands);
    this.timers = Json.variantsOf(parts.timers.keySet());
    this.queries = Json.variantsOf(parts.queries.keySet());
    this.events = parts.events == Void.class ? null : Json.variants(parts.events);
    for (Class<?> type : parts.commands.keySet()) {
      commandResults.put(type, Json.value(Json.typeArgument(type, Command.class)));
    }
    for (Class<?> type : parts.queries.keySet()) {
      queryResults.put(type, Json.value(Json.typeArgument(type, Query.class)));
    }
  }

  /// The service's name.
  public String name() {
    return parts.name;
  }

  /// The format of events.
  ///
  /// @throws IllegalStateException if the service has none
  Json<E> events() {
    if (events == null) {
      throw new IllegalStateException(
          "the service \"%s\" has no events; pass their type to Service.transactional"
              .formatted(name()));
    }
    return events;
  }

  /// Reads events.
  ///
  /// @throws IllegalStateException if the service has none
  public Codec.Decoder<E> eventDecoder() {
    return events()::decodeResponse;
  }

  /// The class of a remote caller's command or query. This runs none of the application's code.
  ///
  /// @throws InvalidRequestException if the JSON does not start with one that the service has
  public Class<?> classOf(byte[] json, boolean isQuery) {
    return parse((isQuery ? queries : commands)::variantIn, json, isQuery ? "query" : "command");
  }

  /// A command, with the JSON that its node passes on to the leader.
  public record Received(Object command, byte[] json) {}

  /// Reads a remote caller's command, which may have 128 to 255 in a `byte`.
  ///
  /// @throws InvalidRequestException if it is malformed or unknown
  public Received receiveCommand(byte[] json) {
    try {
      var marked = parse(bytes -> forLeader.receive(bytes, !isUnsigned(json)), json, "command");
      return new Received(marked.command(), marked.json());
    } catch (InvalidRequestException perhapsUnsigned) {
      var marked = parse(bytes -> forLeader.receive(bytes, false), json, "command");
      return new Received(marked.command(), asUnsigned(marked.json()));
    }
  }

  /// Marks a command in which a `byte` may have 128 to 255. The number itself must not change,
  /// because the leader may have a wider type. An undecoded command gets this mark too.
  public static byte[] asUnsigned(byte[] json) {
    byte[] marked = Arrays.copyOf(json, json.length + 1);
    marked[json.length] = UNSIGNED;
    return marked;
  }

  /// Reads a command on the leader. Unless it is [marked][#asUnsigned], a
  /// number that exceeds a `byte` comes from a release with a wider type.
  ///
  /// @param omitted gets the components that the command lacks
  /// @throws InvalidRequestException if it is malformed or unknown
  public Object parseCommand(byte[] json, OmittedComponents omitted) {
    try {
      return parse(bytes -> forLeader.decode(bytes, !isUnsigned(json), omitted), json, "command");
    } catch (InvalidRequestException invalid) {
      // Without the mark, the classes of the node that has sent it have accepted it.
      throw isUnsigned(json)
          ? invalid
          : new InvalidRequestException(
              invalid.getMessage() + "; the leader may run an earlier release");
    }
  }

  private static boolean isUnsigned(byte[] json) {
    return json.length > 0 && json[json.length - 1] == UNSIGNED;
  }

  /// Reads a remote caller's query.
  ///
  /// @throws InvalidRequestException if it is malformed or unknown
  public Object parseQuery(byte[] json) {
    return parse(queries::decode, json, "query");
  }

  private <T> T parse(Codec.Decoder<T> format, byte[] json, String kind) {
    try {
      return format.decode(json);
    } catch (IOException malformed) {
      throw new InvalidRequestException(
          "not a %s of the service \"%s\": %s".formatted(kind, name(), malformed.getMessage()));
    }
  }

  /// Checks a local caller's command.
  ///
  /// @throws InvalidRequestException if the service does not have this command
  public void requireCommand(Object command) {
    require(parts.commands.keySet(), command, "command");
  }

  /// Checks and encodes a local caller's command.
  ///
  /// @throws InvalidRequestException if the service does not have it, or cannot encode it
  public byte[] encodeCommand(Object command) {
    requireCommand(Objects.requireNonNull(command, "command"));
    try {
      return forLeader.encode(command);
    } catch (IOException failure) {
      throw new InvalidRequestException("the command cannot be encoded: " + failure.getMessage());
    }
  }

  /// Checks a local caller's query.
  ///
  /// @throws InvalidRequestException if the service does not have this query
  public void requireQuery(Object query) {
    require(parts.queries.keySet(), query, "query");
  }

  private void require(Set<Class<?>> known, Object request, String kind) {
    if (!known.contains(request.getClass())) {
      throw new InvalidRequestException(
          "%s is not a %s of the service \"%s\"; add it with Service.%2$s"
              .formatted(request.getClass().getName(), kind, name()));
    }
  }

  /// Encodes the result of a query. Other outcomes stay as they are.
  @SuppressWarnings("NullAway") // the format accepts null
  public Outcome forRemoteCaller(Object request, Outcome outcome) {
    if (!(outcome instanceof Outcome.Value result)) {
      return outcome;
    }
    var format = queryResults.get(request.getClass());
    try {
      return new Outcome.Encoded(encode(Objects.requireNonNull(format), result.value(), "result"));
    } catch (IllegalArgumentException unsendable) {
      String name = request.getClass().getSimpleName();
      log.report("result-not-sent", () -> "request=" + name, unsendable);
      return new Outcome.Failed(
          shortened(name + " has run, but " + unsendable.getMessage()), unsendable);
    }
  }

  /// Encodes the result of a command.
  ///
  /// @throws IllegalArgumentException if that is not possible
  @SuppressWarnings("NullAway") // the format accepts null
  public byte[] encodeResult(Object command, @Nullable Object result) {
    return encode(resultFormat(command), result, "result");
  }

  /// Decodes the result of a command.
  public @Nullable Object decodeResult(Object command, byte[] json) throws IOException {
    return resultFormat(command).decodeResponse(json);
  }

  private Json<@Nullable Object> resultFormat(Object command) {
    return Objects.requireNonNull(commandResults.get(command.getClass()));
  }

  /// Whether the service has a command or a query with this name in the JSON.
  public boolean has(String request) {
    return Stream.concat(parts.commands.keySet().stream(), parts.queries.keySet().stream())
        .anyMatch(type -> type.getSimpleName().equals(request));
  }

  /// Describes the JSON of all commands, or of all queries.
  public TypeGraph describe(boolean ofQueries) {
    return (ofQueries ? queries : commands).describe();
  }

  /// Describes the JSON of each command's result or each query's, by the name of the request.
  public Map<String, TypeGraph> describeResults(boolean ofQueries) {
    Map<String, TypeGraph> results = new TreeMap<>();
    (ofQueries ? queryResults : commandResults)
        .forEach((type, format) -> results.put(type.getSimpleName(), format.describe()));
    return results;
  }

  /// Describes the JSON of the events; empty if there are none.
  public Optional<TypeGraph> describeEvents() {
    return Optional.ofNullable(events).map(Json::describe);
  }

  /// The format of each command's result or each query's, by the name of the request.
  public Map<String, ResponseFormat> resultFormats(boolean ofQueries) {
    Map<String, ResponseFormat> results = new TreeMap<>();
    (ofQueries ? queryResults : commandResults)
        .forEach(
            (type, format) ->
                results.put(
                    type.getSimpleName(),
                    isolated(
                        format,
                        "the result of " + type.getSimpleName(),
                        why ->
                            new ResultUnavailableException(
                                "the command was applied, but " + why))));
    return results;
  }

  /// The format of the events of a service that [has some][#hasEvents].
  public ResponseFormat eventFormat() {
    return isolated(Objects.requireNonNull(events), "an event", ClusterUnavailableException::new);
  }

  private ResponseFormat isolated(
      Json<?> format, String what, Function<String, DEngineException> failure) {
    return new ResponseFormat(
        format,
        code -> {
          try {
            return limited.call("the constructor of " + what, code);
          } catch (TimeoutException overrun) {
            throw failure.apply(String.valueOf(overrun.getMessage()));
          }
        });
  }

  /// Where the JSON of this service may have a null.
  public NullRules nullRules() {
    NullRules rules = nullRules;
    if (rules == null) {
      List<TypeGraph> responses = new ArrayList<>(describeResults(false).values());
      responses.addAll(describeResults(true).values());
      describeEvents().ifPresent(responses::add);
      rules = new NullRules(responses);
      nullRules = rules;
    }
    return rules;
  }

  /// Whether the service publishes events.
  public boolean hasEvents() {
    return events != null;
  }

  /// The outcome of a request that the service has declined.
  public static Outcome rejected(CommandRejectedException rejection) {
    Map<String, String> details = new TreeMap<>();
    rejection
        .details()
        .forEach(
            (name, value) ->
                details.put(asSent(name, MAX_DETAIL_LENGTH), asSent(value, MAX_DETAIL_LENGTH)));
    return new Outcome.Rejected(
        asSent(String.valueOf(rejection.getMessage()), MAX_MESSAGE_LENGTH),
        asSent(rejection.code().orElse(""), MAX_DETAIL_LENGTH),
        details);
  }

  /// UTF-8 cannot hold half of a surrogate pair, and a local caller must get the same as others.
  private static String asSent(String text, int maxLength) {
    return new String(
        shortened(text, maxLength).getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
  }

  /// The outcome of a request for which the service has thrown anything else.
  ///
  /// @param node names the node that has logged the failure
  public static Outcome failed(String request, Throwable bug, String node) {
    return new Outcome.Failed(
        "the service threw %s for %s; see the log of %s"
            .formatted(bug.getClass().getName(), request, node),
        bug);
  }

  /// Bounds a message that is stored for a caller.
  public static String shortened(String message) {
    return shortened(message, MAX_MESSAGE_LENGTH);
  }

  private static String shortened(String text, int maxLength) {
    return text.length() <= maxLength ? text : text.substring(0, maxLength) + "...";
  }

  /// @throws IllegalArgumentException if the value cannot be encoded, or is too large
  static <T extends @Nullable Object> byte[] encode(Json<T> format, T value, String kind) {
    byte[] json;
    try {
      json = format.encode(value);
    } catch (IOException | Error failure) {
      Callbacks.requireSurvivable(failure);
      throw new IllegalArgumentException(
          "the " + kind + " cannot be encoded: " + failure.getMessage(), failure);
    }
    if (json.length > MAX_JSON_BYTES) {
      throw new IllegalArgumentException(
          "the %s has %d bytes as JSON, permitted: %d"
              .formatted(kind, json.length, MAX_JSON_BYTES));
    }
    return json;
  }
}

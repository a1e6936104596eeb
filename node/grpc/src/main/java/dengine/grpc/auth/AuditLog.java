package dengine.grpc.auth;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.Member;
import dengine.api.Operation;
import dengine.api.Page;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.api.Scan;
import dengine.api.Swap;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Values;
import dengine.api.Watch;
import dengine.api.WatchOptions;
import dengine.api.WriteNumber;
import dengine.kv.access.Caller;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Who did what, from where, and with which result: one line for each call over the network, with
/// keys and without values. The lines go to the logger `dengine.audit` at level `DEBUG`: there are
/// none unless a logging configuration asks for them, as `dengine server` does with
/// `security.audit_file`.
public final class AuditLog {

  private static final System.Logger LOGGER = System.getLogger("dengine.audit");
  private static final int MOST_KEYS = 20;

  private AuditLog() {}

  /// Whether anybody reads it.
  public static boolean isOn() {
    return LOGGER.isLoggable(System.Logger.Level.DEBUG);
  }

  /// A client whose calls are written down.
  public static AsyncClient around(AsyncClient client, Caller caller, String origin) {
    return new Audited(client, caller, origin);
  }

  /// Writes down a call that was refused before it reached a service.
  ///
  /// @param user empty if the caller has not signed in
  public static void refused(String user, String origin, String call) {
    if (isOn()) {
      write(new Caller(user, 0), origin, call, "-", "PermissionDenied");
    }
  }

  /// Writes down a call that concerns no keys.
  ///
  /// @param result `ok`, or why it was refused
  static void write(Caller caller, String origin, String call, String what, String result) {
    // As one text: with arguments, logging libraries look for places in it where others would go.
    LOGGER.log(
        System.Logger.Level.DEBUG,
        "user="
            + caller
            + " from="
            + origin
            + " call="
            + call
            + " what="
            + what
            + " result="
            + result);
  }

  /// Text in quotes, in which nothing ends a line or looks like another field.
  static String quoted(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    text.chars()
        .forEach(
            c -> {
              if (c == '"' || c == '\\') {
                quoted.append('\\').append((char) c);
              } else if (c < ' ' || c == 0x7f || c == 0x85 || c == 0x2028 || c == 0x2029) {
                quoted.append("\\u").append(HexFormat.of().toHexDigits((char) c));
              } else {
                quoted.append((char) c);
              }
            });
    return quoted.append('"').toString();
  }

  private record Audited(AsyncClient client, Caller caller, String origin) implements AsyncClient {

    private <T> CompletableFuture<T> audited(
        String call, String what, CompletableFuture<T> outcome) {
      CompletableFuture<T> _ =
          outcome.whenComplete((_, failure) -> write(caller, origin, call, what, result(failure)));
      return outcome;
    }

    private static String result(@Nullable Throwable failure) {
      Throwable cause =
          failure instanceof CompletionException && failure.getCause() != null
              ? failure.getCause()
              : failure;
      return cause == null ? "ok" : cause.getClass().getSimpleName().replace("Exception", "");
    }

    private static Stream<Bytes> keys(Transaction transaction) {
      return Stream.concat(
          transaction.conditions().stream().map(Condition::key),
          Stream.concat(transaction.operations().stream(), transaction.alternatives().stream())
              .flatMap(
                  one ->
                      one instanceof Operation.Nested(Transaction nested)
                          ? keys(nested)
                          : Stream.of(one.key())));
    }

    private static String text(List<Bytes> keys) {
      return String.join(",", keys.stream().limit(MOST_KEYS).map(Audited::text).toList())
          + (keys.size() > MOST_KEYS ? ",and " + (keys.size() - MOST_KEYS) + " more" : "");
    }

    private static String text(Bytes key) {
      return quoted(key.toString());
    }

    @Override
    public AsyncClient atLeast(long revision) {
      return new Audited(client.atLeast(revision), caller, origin);
    }

    @Override
    public AsyncClient viaLeader() {
      return new Audited(client.viaLeader(), caller, origin);
    }

    @Override
    public AsyncClient numbered(WriteNumber number) {
      return new Audited(client.numbered(number), caller, origin);
    }

    @Override
    public CompletableFuture<Long> put(Bytes key, Bytes value) {
      return audited("put", text(key), client.put(key, value));
    }

    @Override
    public CompletableFuture<Long> put(Bytes key, Bytes value, Duration ttl) {
      return audited("put", text(key), client.put(key, value, ttl));
    }

    @Override
    public CompletableFuture<Long> delete(Bytes key) {
      return audited("delete", text(key), client.delete(key));
    }

    @Override
    public CompletableFuture<TransactionResult> commit(Transaction transaction) {
      List<Bytes> keys = keys(transaction).distinct().toList();
      return audited("transaction", text(keys), client.commit(transaction));
    }

    @Override
    public CompletableFuture<Swap> compareAndSwap(
        Bytes key, Optional<Bytes> expected, Bytes value) {
      return audited("cas", text(key), client.compareAndSwap(key, expected, value));
    }

    @Override
    public CompletableFuture<Swap> compareAndSwap(
        Bytes key, Optional<Bytes> expected, Bytes value, Duration ttl) {
      return audited("cas", text(key), client.compareAndSwap(key, expected, value, ttl));
    }

    @Override
    public CompletableFuture<Optional<KeyValue>> get(Bytes key, ReadPolicy policy) {
      return audited("get", text(key), client.get(key, policy));
    }

    @Override
    public CompletableFuture<Values> getMany(List<Bytes> keys, ReadPolicy policy) {
      return audited("get", text(keys), client.getMany(keys, policy));
    }

    @Override
    public CompletableFuture<Page> scan(Scan scan) {
      return audited("scan", text(scan.prefix()), client.scan(scan));
    }

    @Override
    public CompletableFuture<RangeResult> query(RangeQuery query) {
      return audited("scan", quoted(query.keys().toString()), client.query(query));
    }

    @Override
    public CompletableFuture<Long> compact(long revision) {
      return audited("compact", quoted("revision " + revision), client.compact(revision));
    }

    @Override
    public CompletableFuture<List<LeaseStatus>> lease(LeaseRequest request) {
      String what =
          switch (request) {
            case LeaseRequest.Grant grant -> "grant " + Long.toHexString(grant.id());
            case LeaseRequest.Renew renew -> "renew " + renew.ids().size();
            case LeaseRequest.Revoke revoke -> "revoke " + Long.toHexString(revoke.id());
            case LeaseRequest.Inspect inspect -> "inspect " + Long.toHexString(inspect.id());
            case LeaseRequest.ListAll _ -> "list";
          };
      return audited("lease", quoted(what), client.lease(request));
    }

    @Override
    public CompletableFuture<Watch> watch(Bytes key, WatchOptions options) {
      return audited("watch", text(key), client.watch(key, options));
    }

    @Override
    public CompletableFuture<Watch> watchPrefix(Bytes prefix, WatchOptions options) {
      return audited("watch-prefix", text(prefix), client.watchPrefix(prefix, options));
    }

    @Override
    public CompletableFuture<Watch> watchRange(KeyRange keys, WatchOptions options) {
      return audited("watch-range", quoted(keys.toString()), client.watchRange(keys, options));
    }

    @Override
    public CompletableFuture<Optional<Duration>> timeLeft(Bytes key) {
      return audited("ttl", text(key), client.timeLeft(key));
    }

    @Override
    public CompletableFuture<List<Member>> members() {
      return client.members();
    }

    @Override
    public CompletableFuture<Optional<Leader>> leader() {
      return client.leader();
    }
  }
}

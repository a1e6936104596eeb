package dengine.etcd.auth;

import static dengine.grpc.call.RequestHeaders.AUTHORIZATION;
import static dengine.grpc.call.RequestHeaders.TOKEN;

import dengine.grpc.call.RequestHeaders;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Token;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.Supplier;

/// Keeps a token valid on this node while it is in use, as etcd does, because some clients
/// authenticate only once. A newer token of the same user takes its place in each call.
/// Thread-safe.
public final class SlidingTokens implements ServerInterceptor {

  private static final Duration RENEWAL = Duration.ofMinutes(1);
  private static final int MAX_TOKENS = 10_000;

  private record Successor(String token, Instant issued) {}

  private final Supplier<AccessRules> rules;
  private final InstantSource clock;

  /// By the token that the client has; the one that was renewed longest ago comes first.
  private final SequencedMap<String, Successor> successors = new LinkedHashMap<>();

  public SlidingTokens(Supplier<AccessRules> rules, InstantSource clock) {
    this.rules = rules;
    this.clock = clock;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    // Some clients put the token in the authorization header, with or without `Bearer `.
    String shown = headers.get(headers.containsKey(TOKEN) ? TOKEN : AUTHORIZATION);
    if (shown != null) {
      headers.discardAll(TOKEN);
      headers.put(TOKEN, successor(RequestHeaders.bearerToken(shown).orElse(shown)));
    }
    return next.startCall(call, headers);
  }

  /// The token to check instead of this one; the same if it is not valid.
  synchronized String successor(String token) {
    Instant now = clock.instant();
    Successor known = successors.get(token);
    if (known != null && now.isBefore(known.issued.plus(RENEWAL))) {
      return known.token;
    }
    AccessRules current = rules.get();
    var caller = Token.verify(known == null ? token : known.token, current, now);
    if (caller.isEmpty()) {
      return token;
    }
    Successor next = new Successor(Token.issue(caller.get(), current, now), now);
    successors.putLast(token, next);
    if (successors.size() > MAX_TOKENS) {
      successors.pollFirstEntry();
    }
    return next.token;
  }
}

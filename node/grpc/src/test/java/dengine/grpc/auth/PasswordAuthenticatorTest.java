package dengine.grpc.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dengine.api.PermissionDeniedException;
import dengine.api.RateLimitedException;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Account;
import dengine.kv.access.Caller;
import dengine.kv.access.PasswordHash;
import dengine.kv.access.Token;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PasswordAuthenticatorTest {

  private static final char[] SECRET = "correct horse".toCharArray();
  private static final Caller ADA = new Caller("ada", 5);

  private final AccessRules rules =
      AccessRules.NONE.withUser(
          new Account("ada", 5, List.of(), Optional.of(PasswordHash.of(SECRET))), new byte[32]);

  private long now;
  private final PasswordAuthenticator authenticator = new PasswordAuthenticator(() -> now);

  /// The same for a user and for a name that nobody has.
  @ParameterizedTest
  @ValueSource(strings = {"ada", "eve"})
  void wrongPasswordsAreSlowedDownWhetherTheUserExistsOrNot(String user) {
    for (int i = 0; i < PasswordAuthenticator.FREE; i++) {
      assertThatExceptionOfType(PermissionDeniedException.class)
          .isThrownBy(
              () -> authenticator.authenticateBlocking(user, new char[] {'x'}, "here", rules))
          .withMessage("wrong user or password");
    }

    assertThatExceptionOfType(RateLimitedException.class)
        .isThrownBy(() -> authenticator.authenticateBlocking(user, SECRET, "here", rules))
        .satisfies(e -> assertThat(e.retryAfter()).isPositive());
  }

  @Test
  void othersAreNotSlowedDownAndThePauseEnds() {
    for (int i = 0; i < PasswordAuthenticator.FREE; i++) {
      assertThatExceptionOfType(PermissionDeniedException.class)
          .isThrownBy(
              () -> authenticator.authenticateBlocking("ada", new char[] {'x'}, "here", rules));
    }

    assertThat(authenticator.authenticateBlocking("ada", SECRET, "elsewhere", rules))
        .isEqualTo(ADA);
    now += Duration.ofSeconds(2).toNanos();
    assertThat(authenticator.authenticateBlocking("ada", SECRET, "here", rules)).isEqualTo(ADA);
  }

  /// Otherwise it could be guessed while the pauses last.
  @Test
  void cachedPasswordIsAlsoRejectedDuringAPause() {
    assertThat(authenticator.authenticateBlocking("ada", SECRET, "here", rules)).isEqualTo(ADA);
    for (int i = 0; i < PasswordAuthenticator.FREE; i++) {
      assertThatExceptionOfType(PermissionDeniedException.class)
          .isThrownBy(
              () -> authenticator.authenticateBlocking("ada", new char[] {'x'}, "here", rules));
    }

    assertThatExceptionOfType(RateLimitedException.class)
        .isThrownBy(() -> authenticator.authenticateBlocking("ada", SECRET, "here", rules));
  }

  @Test
  void knownPasswordEndsWithItsAccount() {
    assertThat(authenticator.authenticateBlocking("ada", SECRET, "here", rules)).isEqualTo(ADA);

    assertThatExceptionOfType(PermissionDeniedException.class)
        .isThrownBy(
            () ->
                authenticator.authenticateBlocking(
                    "ada", SECRET, "here", rules.withoutUser("ada")));
  }

  @Test
  void wrongPasswordsOfLongAgoDoNotCount() {
    for (int i = 0; i < 3 * PasswordAuthenticator.FREE; i++) {
      assertThatExceptionOfType(PermissionDeniedException.class)
          .isThrownBy(
              () -> authenticator.authenticateBlocking("ada", new char[] {'x'}, "here", rules));
      now += PasswordAuthenticator.FORGOTTEN_AFTER.toNanos();
    }

    assertThat(authenticator.authenticateBlocking("ada", SECRET, "here", rules)).isEqualTo(ADA);
    assertThatExceptionOfType(PermissionDeniedException.class)
        .isThrownBy(
            () -> authenticator.authenticateBlocking("ada", new char[] {'x'}, "here", rules));
    assertThat(authenticator.authenticateBlocking("ada", SECRET, "here", rules)).isEqualTo(ADA);
  }

  @Test
  void aBurstOfLoginsWaitsAndAddressesTakeTurns() {
    List<Runnable> tasks = new ArrayList<>();
    var queueing = new PasswordAuthenticator(() -> now, tasks::add);
    List<String> accepted = new ArrayList<>();
    for (int i = 0; i < PasswordAuthenticator.MAX_QUEUED_PER_ADDRESS; i++) {
      var unused =
          queueing.authenticate("ada", SECRET, "busy", rules).thenRun(() -> accepted.add("busy"));
    }
    var unused =
        queueing.authenticate("ada", SECRET, "quiet", rules).thenRun(() -> accepted.add("quiet"));
    assertThatExceptionOfType(RateLimitedException.class)
        .isThrownBy(() -> queueing.authenticateBlocking("ada", SECRET, "busy", rules));

    tasks.forEach(Runnable::run);

    assertThat(accepted)
        .hasSize(PasswordAuthenticator.MAX_QUEUED_PER_ADDRESS + 1)
        .startsWith("busy", "quiet", "busy");
  }

  @Test
  void guessingInParallelGivesNoMoreGuesses() {
    List<Runnable> tasks = new ArrayList<>();
    var queueing = new PasswordAuthenticator(() -> now, tasks::add);
    var unused = queueing.authenticate("ada", SECRET, "home", rules);
    tasks.removeFirst().run();

    Stream.generate(() -> new char[] {'x'})
        .limit(PasswordAuthenticator.FREE)
        .forEach(
            guess -> assertThat(queueing.authenticate("ada", guess, "here", rules)).isNotDone());
    CompletableFuture<Caller> lucky = queueing.authenticate("ada", SECRET, "here", rules);
    tasks.removeFirst().run();

    assertThat(lucky.exceptionNow()).isInstanceOf(RateLimitedException.class);
  }

  @Test
  void aFullQueueDoesNotRevealWhichGuessIsCorrect() {
    List<Runnable> tasks = new ArrayList<>();
    var queueing = new PasswordAuthenticator(() -> now, tasks::add);
    var unused = queueing.authenticate("ada", SECRET, "home", rules);
    tasks.removeFirst().run();
    for (int i = 0; i < PasswordAuthenticator.MAX_QUEUED; i++) {
      assertThat(queueing.authenticate("eve", SECRET, "address " + i, rules)).isNotDone();
    }

    for (char[] guess : List.of(new char[] {'x'}, SECRET)) {
      assertThatExceptionOfType(RateLimitedException.class)
          .isThrownBy(() -> queueing.authenticateBlocking("ada", guess, "here", rules));
    }
  }

  @Test
  void tokenIsValidForItsTimeAndUnchangedOnly() {
    Instant issued = Instant.EPOCH;
    String token = Token.issue(ADA, rules, issued);
    byte[] forged = Base64.getUrlDecoder().decode(token);
    forged[2] ^= 1;

    assertThat(Token.verify(token, rules, issued.plusSeconds(1))).contains(ADA);
    assertThat(Token.verify(token, rules, issued.plus(Token.VALIDITY))).isEmpty();
    assertThat(Token.verify(token, AccessRules.NONE, issued)).isEmpty();
    assertThat(
            Token.verify(
                Base64.getUrlEncoder().withoutPadding().encodeToString(forged), rules, issued))
        .isEmpty();
    assertThat(Token.verify("no token", rules, issued)).isEmpty();
  }
}

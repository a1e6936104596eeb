package conduit.web;

import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;
import static conduit.service.Rejection.UNAUTHENTICATED;
import static org.springframework.http.MediaType.APPLICATION_JSON_VALUE;

import com.fasterxml.jackson.annotation.JsonRootName;
import com.fasterxml.jackson.annotation.JsonSetter;
import conduit.service.Field;
import conduit.service.Mail;
import conduit.service.Users.Account;
import conduit.service.Users.FindLogin;
import conduit.service.Users.GetAccount;
import conduit.service.Users.Login;
import conduit.service.Users.Register;
import conduit.service.Users.UpdateAccount;
import dengine.api.service.ServiceClient;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/// Registration, login and the current user's account.
@RestController
@RequestMapping(path = "/api", produces = APPLICATION_JSON_VALUE)
final class UserController {

  @JsonRootName("user")
  record Registration(
      @JsonSetter(nulls = AS_EMPTY) String username,
      @JsonSetter(nulls = AS_EMPTY) String email,
      @JsonSetter(nulls = AS_EMPTY) String password) {}

  @JsonRootName("user")
  record Credentials(
      @JsonSetter(nulls = AS_EMPTY) String email, @JsonSetter(nulls = AS_EMPTY) String password) {}

  /// An absent field stays null, whereas a JSON null becomes empty text. Jackson cannot tell the
  /// two apart in a record.
  @JsonRootName("user")
  static final class AccountChanges {
    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String username;

    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String email;

    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String password;

    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String bio;

    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String image;
  }

  record Session(
      String email, String token, String username, @Nullable String bio, @Nullable String image) {}

  private final ServiceClient<Mail> conduit;
  private final Passwords passwords;
  private final Tokens tokens;

  UserController(ServiceClient<Mail> conduit, Passwords passwords, Tokens tokens) {
    this.conduit = conduit;
    this.passwords = passwords;
    this.tokens = tokens;
  }

  @PostMapping("/users")
  @ResponseStatus(HttpStatus.CREATED)
  Map<String, Session> register(@RequestBody Registration form) {
    String hash = passwords.hash(Field.NEW_PASSWORD.require(form.password()));
    return newSession(conduit.submit(new Register(form.username(), form.email(), hash)));
  }

  @PostMapping("/users/login")
  Map<String, Session> login(@RequestBody Credentials form) {
    String password = Field.PASSWORD.require(form.password());
    return conduit
        .query(new FindLogin(form.email()))
        .filter(login -> passwords.matches(password, login.passwordHash()))
        .map(Login::account)
        .map(this::newSession)
        .orElseThrow(() -> UNAUTHENTICATED.of("credentials", "invalid"));
  }

  @GetMapping("/user")
  Map<String, Session> get(@AuthenticationPrincipal long user, HttpServletRequest request) {
    return currentSession(conduit.query(new GetAccount(user)), request);
  }

  @PutMapping("/user")
  Map<String, Session> update(
      @AuthenticationPrincipal long user,
      @RequestBody AccountChanges form,
      HttpServletRequest request) {
    String hash =
        form.password == null ? null : passwords.hash(Field.NEW_PASSWORD.require(form.password));
    var command = new UpdateAccount(user, form.username, form.email, hash, form.bio, form.image);
    return currentSession(conduit.submit(command), request);
  }

  private Map<String, Session> newSession(Account account) {
    return session(account, tokens.issue(account.id()));
  }

  /// Returns the caller's own token, because a new one would let a stolen token live forever.
  private static Map<String, Session> currentSession(Account account, HttpServletRequest request) {
    return session(account, Tokens.presentedIn(request).orElseThrow());
  }

  private static Map<String, Session> session(Account account, String token) {
    return Map.of(
        "user",
        new Session(account.email(), token, account.username(), account.bio(), account.image()));
  }
}

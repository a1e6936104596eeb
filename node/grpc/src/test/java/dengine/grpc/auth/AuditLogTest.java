package dengine.grpc.auth;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.proto.v1.ChangeUsersRequest;
import dengine.proto.v1.SignInRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class AuditLogTest {

  private static final Logger LOGGER = Logger.getLogger("dengine.audit");
  private static final Caller ADA = new Caller("ada", 1);

  private final List<String> lines = new ArrayList<>();
  private final Handler handler =
      new Handler() {
        @Override
        public void publish(LogRecord line) {
          lines.add(new SimpleFormatter().formatMessage(line));
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  @BeforeEach
  void listen() {
    LOGGER.setLevel(Level.ALL);
    LOGGER.addHandler(handler);
  }

  @AfterEach
  void stop() {
    LOGGER.removeHandler(handler);
    LOGGER.setLevel(null);
  }

  @Test
  void namesOfStrangersAreCutAndPlacesForTextInThemStayText() {
    String name = "{}{}{0} user=root " + "x".repeat(1_000_000);
    String subject = AuditedCall.subject(SignInRequest.newBuilder().setUser(name).build());
    AuditLog.write(ADA, "here", "SignIn", subject, "ok");

    assertThat(lines.getLast())
        .hasSizeLessThan(200)
        .contains("what=\"{}{}{0} user=root xxx")
        .endsWith(" result=ok");
  }

  @Test
  void eachMirrorHasALineInEachMinuteEvenIfItCannotBeRemembered() {
    RecentReads reads = new RecentReads();
    long minute = 60_000_000_000L;
    String huge = "x".repeat(1 << 20);

    assertThat(reads.isNew(ADA, "here", "orders", 0)).isTrue();
    assertThat(reads.isNew(ADA, "here", "orders", minute - 1)).isFalse();
    assertThat(reads.isNew(ADA, "there", "orders", minute - 1)).isTrue();
    assertThat(reads.isNew(new Caller("bob", 1), "here", "orders", minute - 1)).isTrue();
    assertThat(reads.isNew(ADA, "here", "orders", minute)).isTrue();
    assertThat(reads.isNew(ADA, "here", huge, minute)).isTrue();
    assertThat(reads.isNew(ADA, "here", huge, minute)).isTrue();
  }

  @Test
  void aUserNameCannotForgeOtherFields() {
    AuditLog.write(new Caller("ann from=elsewhere", 1), "here", "Put", "-", "ok");

    assertThat(lines.getLast()).startsWith("user=\"ann from=elsewhere\" from=here ");
  }

  @Test
  void aWrongTokenOverHttpLeavesALine() {
    HttpCallers callers =
        new HttpCallers(() -> AccessRules.NONE, new PasswordAuthenticator(System::nanoTime));

    callers.caller(Optional.of("Bearer guessed"), "here", AccessRules.NONE);

    assertThat(lines)
        .singleElement()
        .asString()
        .endsWith("from=here call=http-sign-in what=- result=PermissionDenied");
  }

  @Test
  void mostSpecificCommonNameIsTheUser() {
    assertThat(CallerInterceptor.commonName(new X500Principal("CN=alice,CN=Users,DC=a,DC=com")))
        .contains("alice");
    assertThat(CallerInterceptor.commonName(new X500Principal("O=nobody"))).isEmpty();
  }

  @Test
  void quotedTextCannotStartANewLine() {
    assertThat(AuditLog.quoted("a\nuser=root")).isEqualTo("\"a\\u000auser=root\"");
  }

  @Test
  void nothingIsWrittenUnlessALoggingConfigurationAsksForIt() {
    LOGGER.setLevel(Level.INFO);

    assertThat(AuditLog.isOn()).isFalse();
  }

  @Test
  void changedUsersAreNamedAndTheirPasswordsAreNot() {
    ChangeUsersRequest.Password ada =
        ChangeUsersRequest.Password.newBuilder().setUser("ada").setPassword("secret").build();

    assertThat(AuditedCall.subject(ChangeUsersRequest.newBuilder().setAddUser(ada).build()))
        .isEqualTo("\"add_user { user: \\\"ada\\\" }\"");
    assertThat(AuditedCall.subject(ChangeUsersRequest.newBuilder().setSetPassword(ada).build()))
        .isEqualTo("\"set_password { user: \\\"ada\\\" }\"");
    assertThat(
            AuditedCall.subject(
                SignInRequest.newBuilder().setUser("ada").setPassword("secret").build()))
        .isEqualTo("\"ada\"");
  }
}

package dengine.released.application;

import dengine.embedded.EmbeddedEngine;
import dengine.released.support.Facts;
import dengine.released.support.Waiting;
import dengine.spring.ClusterSessions;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;

/// Records and checks the HTTP sessions of a Spring Boot application, through Spring Session's
/// repository. They are in the archives since 0.8.0. Only the main thread uses it.
final class Baskets {

  private static final Duration NEVER = Duration.ofSeconds(-1);

  /// Gives a session a timer that is not due in any check.
  private static final Duration DECADES = Duration.ofDays(30_000);

  private static final int SESSIONS = 5;

  private final ConfigurableApplicationContext context;
  private final SessionRepository<Session> sessions;
  private final Facts facts = new Facts();

  /// Its name and its components are in the stored data.
  record Item(String name, int count) implements Serializable {}

  @EnableAutoConfiguration
  @Import(ClusterSessions.class)
  static class Application {
    private int lastId;

    /// The check has to know the ids, because only their hashes are stored.
    @Bean
    SessionIdGenerator ids() {
      return () -> "session-" + ++lastId;
    }
  }

  @SuppressWarnings("unchecked") // it only gets back the sessions that it has created
  Baskets(List<Nodes.Member> members) {
    context =
        SpringApplication.run(
            Application.class,
            "--spring.main.web-application-type=none",
            "--dengine.embedded.directory=node-1",
            "--dengine.embedded.address=" + members.getFirst().address(),
            "--dengine.deadline=" + Waiting.TIMEOUT.toSeconds() + "s");
    sessions = context.getBean(SessionRepository.class);
  }

  /// Leaves a snapshot and a log after it. Only the sessions 1 and 4 are valid.
  Facts fill() {
    create("ada", NEVER);
    Session loggedOut = create("bob", DECADES);
    Session renamed = create("eve", DECADES);
    context.getBean(EmbeddedEngine.class).admin().createSnapshot();
    sessions.deleteById(loggedOut.getId());
    renamed.changeSessionId();
    renamed.setAttribute("coupon", 10L);
    sessions.save(renamed);
    Session expired = create("max", Duration.ofSeconds(1));
    Waiting.await("the expiry").until(() -> sessions.findById(expired.getId()) == null);
    report("stored");
    return facts;
  }

  Facts check() {
    report("stored");
    Session changed = sessions.findById("session-1");
    changed.setAttribute("coupon", 20L);
    changed.removeAttribute("basket");
    sessions.save(changed);
    sessions.deleteById("session-4");
    report("changed");
    return facts;
  }

  private Session create(String user, Duration timeout) {
    Session session = sessions.createSession();
    session.setMaxInactiveInterval(timeout);
    session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, user);
    session.setAttribute("basket", new ArrayList<>(List.of(new Item("tea for " + user, 2))));
    sessions.save(session);
    return session;
  }

  private void report(String stage) {
    for (int number = 1; number <= SESSIONS; number++) {
      Session session = sessions.findById("session-" + number);
      facts.put(stage + " session " + number, session == null ? null : describe(session));
    }
  }

  private static String describe(Session session) {
    var attributes = new TreeMap<String, Object>();
    session.getAttributeNames().forEach(name -> attributes.put(name, session.getAttribute(name)));
    return "created=%s timeout=%s %s"
        .formatted(session.getCreationTime(), session.getMaxInactiveInterval(), attributes);
  }
}

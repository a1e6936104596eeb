package dengine.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;

/// The repository for Spring Session's filter, whose ids come from cookies and headers. It rejects
/// aliases, because anyone who can read the tables or a backup could otherwise take over a session.
record RequestSessions<S extends Session>(SessionRepository<S> all)
    implements SessionRepository<S> {

  @Override
  public S createSession() {
    return all.createSession();
  }

  @Override
  public void save(S session) {
    all.save(session);
  }

  @Override
  public @Nullable S findById(String id) {
    return ClusterSessionRepository.isAlias(id) ? null : all.findById(id);
  }

  @Override
  public void deleteById(String id) {
    all.deleteById(id);
  }
}

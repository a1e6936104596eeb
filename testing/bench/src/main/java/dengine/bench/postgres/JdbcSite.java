package dengine.bench.postgres;

import dengine.api.ReadPolicy;
import dengine.bench.postgres.SiteLoad.Callers;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// The tables of a [Site] on [PostgresServers], and one JVM that calls the primary through JDBC.
final class JdbcSite implements Contender<SiteLoad> {

  private final PostgresServers servers;
  private final Jvms jvms;
  private final int authors;
  private final SiteSlots slots;

  JdbcSite(PostgresServers servers, Jvms jvms, int authors) {
    this.servers = servers;
    this.jvms = jvms;
    this.authors = authors;
    this.slots = new SiteSlots(name(), _ -> List.of(jvms.client()), this::cpuSoFar);
  }

  @Override
  public String name() {
    return "PostgreSQL";
  }

  @Override
  public void start() throws IOException {
    servers.start();
    servers.sql(
        0,
        """
        CREATE TABLE articles
          (id bigint PRIMARY KEY, author int, changed bigint, title text, summary text);
        INSERT INTO articles
          SELECT id, mod(id, %s), id, 'title ' || id, '%s' FROM generate_series(0, %s) id;
        CREATE INDEX ON articles (author, changed);
        CREATE TABLE edits (author int PRIMARY KEY, total bigint);
        INSERT INTO edits SELECT DISTINCT author, 0 FROM articles
        """
            .formatted(authors, Site.SUMMARY, (long) authors * Site.ARTICLES_PER_AUTHOR - 1));
    // All data is cached, but the planner's default assumes that random reads are expensive.
    servers.sql(0, "ALTER DATABASE postgres SET random_page_cost = 1.1");
    servers.sql(0, "VACUUM ANALYZE");
    jvms.startClient(JdbcClientMain.class, String.valueOf(authors));
    // As an argument, the password would be visible to other users of the machine.
    jvms.client().order("connect " + servers.jdbcUrl());
  }

  @Override
  public Processes processes() {
    return new Processes(
        Stream.concat(servers.processes().roots().stream(), jvms.processes().roots().stream())
            .toList());
  }

  @Override
  public void awaitReady() {
    servers.awaitStandbys();
  }

  @Override
  public SiteLoad equivalent(SiteLoad row) {
    Callers callers = row.callers() == Callers.ALL ? Callers.ALL : Callers.LEADER;
    return new SiteLoad(row.work(), callers, ReadPolicy.LINEARIZABLE);
  }

  @Override
  public void warmUp(List<SiteLoad> loads, Duration time) {
    slots.warmUp(loads, time);
  }

  @Override
  public Usage measure(SiteLoad load, int seconds) {
    return slots.measure(load, seconds);
  }

  @Override
  public long verify() {
    return slots.verify(
        Stream.of(0, 1, 2)
            .map(server -> servers.sql(server, "SELECT sum(total) FROM edits"))
            .toList());
  }

  @Override
  public void close() {
    jvms.close();
    servers.close();
  }

  private Usage cpuSoFar() {
    Processes client = jvms.processes();
    return new Usage(
        0, 0, servers.processes().cpuSeconds(), client.cpuSeconds(), client.jitSeconds());
  }
}

package dengine.bench.postgres;

import dengine.bench.postgres.Site.Article;
import dengine.bench.postgres.SiteLoad.Callers;
import dengine.bench.tables.BenchNodes;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/// The application of a [JdbcSite]. Its argument is the number of authors.
///
/// Each thread has its own connection with prepared statements, without a pool or an ORM. The main
/// thread owns the list of connections.
public final class JdbcClientMain {

  private static final String SELECT = "SELECT author, changed, title, summary FROM articles ";

  /// One statement needs fewer round trips than a transaction with two.
  private static final String EDIT =
      """
      WITH edited AS (UPDATE articles SET changed = ? WHERE id = ? RETURNING author)
      UPDATE edits SET total = total + 1 FROM edited WHERE edits.author = edited.author
      RETURNING total
      """;

  private final SiteCalls calls;
  private final List<Statements> connections = new ArrayList<>();

  private JdbcClientMain(String[] arguments) {
    calls = new SiteCalls(Integer.parseInt(arguments[0]));
  }

  /// Runs until its input ends.
  public static void main(String[] arguments) throws IOException, InterruptedException {
    BenchNodes.serve(() -> new JdbcClientMain(arguments)::execute);
  }

  private String execute(String[] order) throws InterruptedException {
    return order[0].equals("connect") ? connect(order[1]) : calls.run(order, connections::get);
  }

  private String connect(String url) {
    try {
      while (connections.size() < Callers.ALL.threads) {
        connections.add(new Statements(DriverManager.getConnection(url)));
      }
    } catch (SQLException e) {
      throw new IllegalStateException("cannot connect to PostgreSQL", e);
    }
    return calls.checkInitialRows(connections.getFirst());
  }

  private static final class Statements implements SiteCalls.Repository {
    private final PreparedStatement one;
    private final PreparedStatement latest;
    private final PreparedStatement edit;
    private final PreparedStatement count;
    private final PreparedStatement skip;

    Statements(Connection connection) throws SQLException {
      one = connection.prepareStatement(SELECT + "WHERE id = ?");
      latest =
          connection.prepareStatement(
              SELECT + "WHERE author = ? ORDER BY changed DESC LIMIT " + Site.PAGE_SIZE);
      edit = connection.prepareStatement(EDIT);
      count = connection.prepareStatement("SELECT count(*) FROM articles WHERE id < ?");
      skip = connection.prepareStatement(SELECT + "ORDER BY id OFFSET ? LIMIT 1");
    }

    @Override
    public Article one(long id) throws SQLException {
      return articles(one, id).getFirst();
    }

    @Override
    public List<Article> latest(int author) throws SQLException {
      return articles(latest, author);
    }

    @Override
    public void edit(long id, long changed) throws SQLException {
      edit.setLong(1, changed);
      edit.setLong(2, id);
      edit.executeQuery().close();
    }

    @Override
    public long countBefore(long id) throws SQLException {
      count.setLong(1, id);
      try (ResultSet rows = count.executeQuery()) {
        rows.next();
        return rows.getLong(1);
      }
    }

    @Override
    public Article atOffset(long offset) throws SQLException {
      return articles(skip, offset).getFirst();
    }

    private static List<Article> articles(PreparedStatement query, long value) throws SQLException {
      query.setLong(1, value);
      List<Article> found = new ArrayList<>();
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          found.add(
              new Article(rows.getInt(1), rows.getLong(2), rows.getString(3), rows.getString(4)));
        }
      }
      return found;
    }
  }
}

package dengine.testkit.simulation.life;

import com.google.protobuf.ByteString;
import dengine.api.ClusterUnavailableException;
import dengine.api.service.UniqueIndexException;
import dengine.engine.spi.StorageException;
import dengine.kv.rows.RowBatch;
import dengine.kv.rows.RowBatch.Write;
import dengine.tables.index.IndexCatalog;
import dengine.tables.runner.Header;
import dengine.tables.transaction.Keys;
import dengine.testkit.service.CopiedTesters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Deploys a release in a `ServiceTester` that has a copy of everything that a node stores for the
/// service, so that both judge the same rows, timers, jobs and history.
final class Rehearsal {
  private final Release running;
  private final Instant now;
  private final List<Write> rows = new ArrayList<>();
  private final IndexCatalog catalog;

  /// Copies the service from a node.
  Rehearsal(LifeCluster.Member member) {
    this.running = member.release();
    this.now =
        Instant.ofEpochMilli(
            member.node().services().timeOfDay().orElse(member.node().clock().wallMillis()));
    this.catalog = member.stored(it -> IndexCatalog.decode(it.get(Keys.of(Keys.CATALOG))));
    var unused =
        member.stored(
            stored -> {
              stored.forEach(
                  new byte[] {1},
                  new byte[] {-1},
                  // The tester numbers its own calls and revisions, so it must know neither the
                  // cluster's callers nor the changes that it keeps for mirrors.
                  (key, value) ->
                      key[0] == Keys.CALLER
                          || key[0] == RowBatch.CHANGES
                          || rows.add(new Write(key, paused(key, value))));
              return rows;
            });
  }

  /// Whether the other copy has the same schema, and the same history of releases.
  boolean hasSchemaOf(Rehearsal other) {
    return schema().equals(other.schema());
  }

  /// Whether a ready index has values of a release that has not yet rewritten its rows.
  boolean hasSubstitutes() {
    return catalog.indexes().stream().anyMatch(it -> it.isReady() && it.hasSubstitutes());
  }

  private List<ByteString> schema() {
    return rows.stream()
        .filter(row -> row.key[0] == Keys.SCHEMA)
        .map(row -> ByteString.copyFrom(row.value))
        .toList();
  }

  /// A timer that fails would end the rehearsal, and says nothing about the release.
  private static byte[] paused(byte[] key, byte[] value) {
    if (!Arrays.equals(key, Keys.of(Keys.HEADER))) {
      return value;
    }
    Header header = Header.of(value);
    header.pause();
    return header.encode();
  }

  /// What the tester says, if that differs from a cluster's verdict. It is stricter in one respect:
  /// it also fails if a one-time job throws, which a cluster would retry.
  ///
  /// @param objection why the cluster does not accept the release; empty if it does
  Optional<String> disagreement(Release release, Optional<String> objection) {
    try {
      Optional<String> own = objection(release);
      return own.isPresent() == objection.isPresent()
          ? Optional.empty()
          : own.or(() -> Optional.of("ready"));
    } catch (AssertionError failed) {
      return failed.getCause() instanceof UniqueIndexException
          ? Optional.empty()
          : Optional.of(failed.toString());
    }
  }

  private Optional<String> objection(Release release) {
    var tester =
        CopiedTesters.of(Application.billing(running, Handlers.Surroundings.NONE), rows, now);
    try {
      var unused = tester.deploy(Application.billing(release, Handlers.Surroundings.NONE));
      return Optional.empty();
    } catch (StorageException.Inconsistent | ClusterUnavailableException refused) {
      return Optional.of(String.valueOf(refused.getMessage()));
    }
  }
}

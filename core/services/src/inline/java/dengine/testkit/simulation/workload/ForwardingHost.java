package dengine.testkit.simulation.workload;

import dengine.engine.Completion;
import dengine.engine.spi.Capacity;
import dengine.kv.rows.RowView;
import dengine.tables.runner.RunnerHost;
import java.util.Optional;
import java.util.OptionalLong;

/// Passes every call of a runner on to its node.
public abstract class ForwardingHost implements RunnerHost {

  final RunnerHost node;

  protected ForwardingHost(RunnerHost node) {
    this.node = node;
  }

  @Override
  public long leadingTerm() {
    return node.leadingTerm();
  }

  @Override
  public boolean permitsNewRows() {
    return node.permitsNewRows();
  }

  @Override
  public void propose(byte[] command, Completion completion) {
    node.propose(command, completion);
  }

  @Override
  public RowView rows() {
    return node.rows();
  }

  @Override
  public long incarnation() {
    return node.incarnation();
  }

  @Override
  public long appliedIndex() {
    return node.appliedIndex();
  }

  @Override
  public long doubtedIndex() {
    return node.doubtedIndex();
  }

  @Override
  public Capacity capacity() {
    return node.capacity();
  }

  @Override
  public long freeBytes() {
    return node.freeBytes();
  }

  @Override
  public OptionalLong timeOfDay(long recorded) {
    return node.timeOfDay(recorded);
  }

  @Override
  public void stop(Throwable cause) {
    node.stop(cause);
  }

  @Override
  public long roundingMillis() {
    return node.roundingMillis();
  }

  @Override
  public void handlerFailed(String what, Throwable cause) {
    node.handlerFailed(what, cause);
  }

  @Override
  public Optional<String> obstacleToMigration(String service, String jobId) {
    return node.obstacleToMigration(service, jobId);
  }

  @Override
  public Optional<String> obstacleToDrop(String service, String table) {
    return node.obstacleToDrop(service, table);
  }
}

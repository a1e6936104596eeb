package dengine.testkit.simulation.workload;

import dengine.engine.Completion;
import dengine.kv.command.Action;
import dengine.kv.command.LogCommand;
import dengine.kv.rows.RowBatch;
import dengine.tables.runner.RunnerHost;
import dengine.tables.state.Keys;
import dengine.testkit.simulation.machine.NodeProcess;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;

/// Bugs that are injected between a service's runner and its node.
public enum TablesBug {
  NONE,

  /// A batch counts as applied as soon as it is proposed.
  RESPONSE_BEFORE_COMMIT,

  /// The results of a batch are stored by a later entry than its rows.
  RESULT_APART_FROM_ROWS;

  /// @param sizes gets the size of each entry that the runner proposes
  RunnerHost around(RunnerHost host, NodeProcess process, LongConsumer sizes) {
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (!method.getName().equals("propose")) {
            return method.invoke(host, arguments);
          }
          sizes.accept(((byte[]) arguments[0]).length);
          propose(host, process, (byte[]) arguments[0], (Completion) arguments[1]);
          return null;
        };
    return (RunnerHost)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {RunnerHost.class}, calls);
  }

  private void propose(RunnerHost host, NodeProcess process, byte[] command, Completion done) {
    RowBatch batch = ((Action.ChangeRows) LogCommand.parse(command).action()).batch();
    if (this == NONE || batch.isTakeover()) {
      host.propose(command, done);
    } else if (this == RESPONSE_BEFORE_COMMIT) {
      host.propose(command, (result, failure) -> {});
      done.ended(new RowBatch.Result(true, host.appliedIndex(), 0), null);
    } else {
      host.propose(
          part(batch, false),
          (result, failure) -> process.execute(() -> host.propose(part(batch, true), done)));
    }
  }

  private static byte[] part(RowBatch batch, boolean results) {
    List<RowBatch.Write> writes = new ArrayList<>();
    batch.forEach(
        (entry, keyAt, keyLength, valueAt, valueLength) -> {
          if ((entry[keyAt] == Keys.CALLER) == results) {
            writes.add(
                new RowBatch.Write(
                    Arrays.copyOfRange(entry, keyAt, keyAt + keyLength),
                    valueLength < 0
                        ? null
                        : Arrays.copyOfRange(entry, valueAt, valueAt + valueLength)));
          }
        });
    long sequence = 2 * batch.sequence() - (results ? 0 : 1);
    return RowBatch.encode(batch.service(), batch.epoch(), sequence, writes);
  }
}

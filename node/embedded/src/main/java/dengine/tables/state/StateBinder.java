package dengine.tables.state;

import dengine.machine.definition.TableParts;
import dengine.tables.schema.StateType;
import java.util.List;

/// Creates the application's state for one call at a time. Thread-safe.
public final class StateBinder<S> {

  private final StateType<S> type;
  private final List<TableKeys> tables;

  /// @throws IllegalArgumentException if a type is not supported
  public StateBinder(TableParts<S> parts) {
    this.type = new StateType<>(parts);
    this.tables = type.tables().stream().map(TableKeys::of).toList();
  }

  public StateType<S> type() {
    return type;
  }

  /// The state whose tables read and write these rows. This runs the application's constructor.
  public S bind(CallRows rows) {
    Object[] bound = new Object[tables.size()];
    for (int i = 0; i < bound.length; i++) {
      TableKeys table = tables.get(i);
      bound[i] =
          table.sizeKey() == null ? new BoundCell<>(table, rows) : new BoundTable<>(table, rows);
    }
    return type.create(bound);
  }
}

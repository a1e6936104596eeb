package dengine.testkit.simulation.workload;

import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import java.time.Duration;
import java.util.List;

/// Two services of the same types, whose releases lack a table, a service, or everything. The name
/// of what may be dropped is a prefix of a name that must stay.
final class Depot {
  static final String MAIN = "depots";
  static final String RETIRED = "depot";
  static final List<String> SERVICES = List.of(MAIN, RETIRED);
  static final String KEPT = "items";
  static final String REMOVED = "item";
  static final String CONSUMER = "audit";

  /// Commands and edits compete for the keys below this one, and for their codes.
  static final int CONTENDED_KEYS = 3;

  private Depot() {}

  /// @param stamp the id of the command or edit that has written it
  record Item(long key, long stamp, long code) {
    static Item of(long key, long stamp) {
      return new Item(key, stamp, key < CONTENDED_KEYS ? -1 - stamp % 16 : key);
    }

    String json() {
      return "{\"key\":" + key + ",\"stamp\":" + stamp + ",\"code\":" + code + "}";
    }
  }

  interface State {
    Table<Long, Item> items();
  }

  record Full(Table<Long, Item> items, Table<Long, Item> item) implements State {}

  record Lean(Table<Long, Item> items) implements State {}

  record Stamp(long id, long key) implements Command<String> {}

  record Due(long id) {}

  /// The stamps in the table that may be dropped.
  record Stamps() implements Query<List<Long>> {}

  /// @param id of the command, negated for its timer
  /// @param previous the stamp that the command has replaced; 0 for none
  /// @param tables the number of tables that the handler could read
  /// @param index what `Context.index` has issued
  record Ran(long id, long key, long previous, int tables, long index) {}

  enum Release {
    FULL,
    WITHOUT_TABLE,
    WITHOUT_SERVICE,
    WITHOUT_CLASSES;

    List<Service<?, Ran>> services() {
      return switch (this) {
        case FULL -> List.of(full(MAIN), full(RETIRED));
        case WITHOUT_TABLE -> List.of(lean(MAIN), lean(RETIRED));
        case WITHOUT_SERVICE -> List.of(full(MAIN));
        case WITHOUT_CLASSES -> List.of();
      };
    }
  }

  static boolean setsTimer(long id) {
    return id % 2 == 0;
  }

  static String resultOf(long id) {
    return "<result " + id + ">";
  }

  private static Service<Full, Ran> full(String name) {
    return service(name, Full.class, 2)
        .index(TableIndex.on(REMOVED, "stamp"))
        .query(
            Stamps.class,
            (state, query) -> state.item.rows().stream().map(row -> row.value().stamp).toList());
  }

  private static Service<Lean, Ran> lean(String name) {
    return service(name, Lean.class, 1).removed(Lean.class, REMOVED);
  }

  private static <S extends State> Service<S, Ran> service(String name, Class<S> type, int tables) {
    return Service.transactional(name, type, Ran.class)
        .index(TableIndex.unique(KEPT, "code"))
        .timer(
            Due.class,
            (state, due, context) ->
                context.publish(new Ran(-due.id, 0, 0, tables, context.index())))
        .command(
            Stamp.class,
            (state, stamp, context) -> {
              long previous = state.items().get(stamp.key).map(Item::stamp).orElse(0L);
              state.items().put(stamp.key, Item.of(stamp.key, stamp.id));
              context.publish(new Ran(stamp.id, stamp.key, previous, tables, context.index()));
              if (setsTimer(stamp.id)) {
                context.schedule("timer-" + stamp.id, Duration.ofMillis(300), new Due(stamp.id));
              }
              return resultOf(stamp.id);
            });
  }
}

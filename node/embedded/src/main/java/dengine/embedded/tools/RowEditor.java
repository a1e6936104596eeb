package dengine.embedded.tools;

import com.google.protobuf.InvalidProtocolBufferException;
import dengine.api.InvalidRequestException;
import dengine.kv.encoding.ByteHash;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.RowChange;
import dengine.proto.v1.RowFault;
import dengine.tables.runner.Editor;
import dengine.tables.runner.KeyNumbers;
import dengine.tables.schema.KeyFormat;
import dengine.tables.schema.RowFormat;
import dengine.tables.schema.StateType;
import dengine.tables.schema.TableType;
import dengine.tables.transaction.CallIndexes;
import dengine.tables.transaction.Keys;
import dengine.tables.untyped.StoredTable;
import dengine.tables.untyped.StoredTables;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Checks an operator's changes against the stored schema, and against the classes of the tables
/// that the leader's release has. Thread-safe.
public final class RowEditor implements Editor {
  /// Enough for an import of ten million rows. Beyond that, rows are decoded twice.
  private static final int MAX_VERIFIED = 10_000;

  private final StoredTables tables;
  private final Map<String, TableType> classes = new HashMap<>();
  private final boolean lacksParts;
  private final LongSupplier freeBytes;
  private final LongSupplier serviceCalls;

  /// The hashes of the dry runs whose rows were all new and in the application's own form. The
  /// write that follows with the same rows need not decode them again.
  private final Set<Long> verified = ConcurrentHashMap.newKeySet();

  /// @param lacksParts whether rows may have components that the release does not know
  public RowEditor(
      StoredTables tables,
      StateType<?> release,
      boolean lacksParts,
      LongSupplier freeBytes,
      LongSupplier serviceCalls) {
    this.tables = tables;
    this.lacksParts = lacksParts;
    this.freeBytes = freeBytes;
    this.serviceCalls = serviceCalls;
    release.tables().forEach(table -> classes.put(table.storedName(), table));
  }

  @Override
  public Editor.Result edit(byte[] message, CallIndexes call) {
    try {
      ChangeRowsRequest request = ChangeRowsRequest.parseFrom(message);
      var keys = new KeyNumbers();
      keys.add(request.getHighestId());
      ChangeRowsResponse response =
          request.getDryRun() && request.hasDescribeTable()
              ? describe(request.getDescribeTable())
              : edit(request, call, keys);
      return new Editor.Result(
          response.toByteArray(), response.hasFault() || request.getDryRun(), keys);
    } catch (InvalidProtocolBufferException malformed) {
      throw new UncheckedIOException(malformed);
    }
  }

  private ChangeRowsResponse describe(String table) {
    var response = ChangeRowsResponse.newBuilder();
    try {
      response.addAllTypes(ExportPages.types(tables.named(table)));
    } catch (InvalidRequestException unknown) {
      response.setFault(RowFault.newBuilder().setMessage(String.valueOf(unknown.getMessage())));
    }
    return response.build();
  }

  private ChangeRowsResponse edit(ChangeRowsRequest request, CallIndexes call, KeyNumbers keys) {
    var edit = new RowEdit(call, keys, request.getDryRun());
    Map<String, StoredTable> named = new TreeMap<>();
    Function<String, StoredTable> find =
        name -> named.computeIfAbsent(name, it -> table(it, request));
    List<EditedRow> rows = plainRows(request, find, call);
    int at = 0;
    try {
      for (; at < request.getChangesCount(); at++) {
        if (at == rows.size()) {
          rows.add(resolve(request.getChanges(at), find, call, request.getAllowMissingFields()));
        }
        edit.admit(rows.get(at));
      }
      for (at = 0; at < rows.size(); at++) {
        edit.write(rows.get(at));
      }
      for (at = 0; at < rows.size() && !request.getDryRun(); at++) {
        edit.requireUnique(rows.get(at));
      }
    } catch (Fault fault) {
      var found = RowFault.newBuilder().setKind(fault.kind).setReason(fault.reason).setChange(at);
      return ChangeRowsResponse.newBuilder().setFault(found.setMessage(fault.getMessage())).build();
    }
    ChangeRowsResponse.Builder response = edit.response();
    named.values().forEach(table -> table.caveat().ifPresent(response::addCaveats));
    byte[] old = rows.size() == 1 ? rows.getFirst().old() : null;
    if (old != null) {
      response.setOldValue(jsonOf(old));
      if (old[0] != rows.getFirst().table().conversions()) {
        response.setOldConversions(old[0]);
      }
    }
    return response
        .setFreeBytes(freeBytes.getAsLong())
        .setServiceCalls(serviceCalls.getAsLong())
        .setCheckedByApplication(
            rows.stream().allMatch(row -> classes.containsKey(row.table().storedName())))
        .build();
  }

  private StoredTable table(String name, ChangeRowsRequest request) {
    StoredTable table = tables.named(name);
    return request.getAllowMissingFields() ? table.allowingMissingFields() : table;
  }

  /// The leading changes that import a new row exactly as a handler would store it. No release can
  /// object to such bytes, so they need none of the checks in [#resolve].
  private List<EditedRow> plainRows(
      ChangeRowsRequest request, Function<String, StoredTable> named, CallIndexes call) {
    long hash = hashOfRows(request);
    boolean isVerified = !request.getDryRun() && verified.remove(hash);
    List<EditedRow> rows = new ArrayList<>();
    for (RowChange change : request.getChangesList()) {
      EditedRow row = newRow(change, named, call);
      if (row == null || !(isVerified || isInOwnForm(row))) {
        return rows;
      }
      rows.add(row);
    }
    if (request.getDryRun()) {
      if (verified.size() == MAX_VERIFIED) {
        verified.clear(); // they may be from imports that have never written
      }
      verified.add(hash);
    }
    return rows;
  }

  private static long hashOfRows(ChangeRowsRequest request) {
    long hash = 0;
    for (RowChange change : request.getChangesList()) {
      for (String part : List.of(change.getTable(), change.getKey(), change.getValue())) {
        byte[] bytes = part.getBytes(StandardCharsets.UTF_8);
        hash = ByteHash.of(hash, bytes, 0, bytes.length);
      }
    }
    return hash;
  }

  /// Returns null unless a change imports a row of the newest type, under a key that is free. The
  /// value is not checked.
  private static @Nullable EditedRow newRow(
      RowChange change, Function<String, StoredTable> named, CallIndexes call) {
    if (!change.getImported() || !change.hasValue() || change.hasIfValue()) {
      return null;
    }
    EditedRow row;
    try {
      StoredTable table = named.apply(change.getTable());
      if (formatOf(change, table) != table.conversions()) {
        return null;
      }
      byte[] json = change.getValue().getBytes(StandardCharsets.UTF_8);
      byte[] value = RowFormat.stored(table.name(), table.conversions(), json);
      row = new EditedRow(table, table.jsonKey(change.getKey()), null, value, false);
    } catch (Fault | InvalidRequestException | IllegalArgumentException invalid) {
      return null;
    }
    return stored(row.table(), row.key(), call) == null ? row : null;
  }

  private static byte @Nullable [] stored(StoredTable table, byte[] key, CallIndexes call) {
    return call.rows().get(Keys.concat(Keys.rowsOf(table.storedName()), key));
  }

  private boolean isInOwnForm(EditedRow row) {
    TableType type = classes.get(row.table().storedName());
    byte[] value = Objects.requireNonNull(row.value());
    try {
      return type != null
          && keepsKey(type, row.key())
          && Arrays.equals(value, rewritten(type, value));
    } catch (RuntimeException rejected) {
      return false;
    }
  }

  private static boolean keepsKey(TableType type, byte[] key) {
    KeyFormat keys = type.keys();
    return keys == null || Arrays.equals(key, keys.encode(new byte[0], keys.decode(key, 0)));
  }

  private EditedRow resolve(
      RowChange change,
      Function<String, StoredTable> named,
      CallIndexes call,
      boolean allowsMissingFields)
      throws Fault {
    try {
      StoredTable table = named.apply(change.getTable());
      byte[] key =
          change.getImported() ? table.jsonKey(change.getKey()) : table.key(change.getKey());
      byte[] old = stored(table, key, call);
      byte[] given =
          change.hasValue() ? table.row(change.getValue(), formatOf(change, table)) : null;
      EditedRow row = withScales(change, new EditedRow(table, key, old, given, false));
      given = row.value();
      TableType type = classes.get(table.storedName());
      if (type != null && given != null && !row.isUnchanged()) {
        type = type.upTo(table.conversions()); // during a dry run, rows still have the old type
        boolean keepsOld = change.getImported() && onlyAddsNulls(type, row);
        byte[] read = keepsOld ? old : asApplicationReads(table, type, key, given, call);
        row = new EditedRow(table, key, old, read, row.changesScale());
      }
      requireCondition(change, row);
      if (old != null && given != null && !allowsMissingFields && !change.getMayEraseFields()) {
        Optional<String> erased = table.erasedField(old, given);
        if (erased.isPresent()) {
          throw Fault.invalid(
              RowFault.Reason.MISSING_FIELD,
              "the stored value of %s would be erased, because the field is missing"
                  .formatted(erased.get()));
        }
      }
      if (old != null && given != null && change.getRefuseLossy()) {
        Optional<String> loss = table.lossyRewrite(old, given);
        if (loss.isPresent()) {
          throw Fault.invalid(
              RowFault.Reason.LOSSY_REWRITE, "a tool may have altered this row: " + loss.get());
        }
      }
      return row;
    } catch (StoredTable.MissingFieldException missing) {
      throw Fault.invalid(RowFault.Reason.MISSING_FIELD, String.valueOf(missing.getMessage()));
    } catch (InvalidRequestException invalid) {
      throw Fault.invalid(String.valueOf(invalid.getMessage()));
    }
  }

  /// CSV has null for a component that an old row lacks. That is no change, unless the application
  /// tells the two apart, as it does for a Kotlin property with a default.
  private static boolean onlyAddsNulls(TableType type, EditedRow row) {
    byte[] old = row.old();
    byte[] given = row.value();
    try {
      return old != null
          && given != null
          && row.table().isSameWithoutNulls(old, given)
          && Arrays.equals(rewritten(type, old), rewritten(type, given));
    } catch (RuntimeException unreadable) {
      return false; // the new row is checked next, and may replace an unreadable one
    }
  }

  /// A row as a handler would store it again.
  private static byte[] rewritten(TableType type, byte[] row) {
    return type.rows().encode(type.rows().decode(row, null, false), null, null);
  }

  /// A decimal keeps its stored scale unless its value changes, because tools drop its zeros. They
  /// may also pad those in a file, so only the zeros in a put are taken to be intended.
  private static EditedRow withScales(RowChange change, EditedRow row) {
    byte[] old = row.old();
    byte[] given = row.value();
    if (old == null || given == null) {
      return row;
    }
    byte[] kept = row.table().keepingDecimals(old, given, false);
    boolean isPut = !change.getImported() && !change.getIfAbsent();
    byte[] value = isPut ? row.table().keepingDecimals(old, given, true) : kept;
    return new EditedRow(row.table(), row.key(), old, value, !Arrays.equals(kept, value));
  }

  /// A file may be older than a conversion that keeps the fields and changes their meaning.
  private static int formatOf(RowChange change, StoredTable table) throws Fault {
    if (change.getImported() && !change.hasConversions() && table.conversions() > 0) {
      throw Fault.invalid(
          RowFault.Reason.MISSING_CONVERSIONS,
          "conversions is missing, and a row of %s may have been through 0 to %d"
              .formatted(table.name(), table.conversions()));
    }
    return change.hasConversions() ? change.getConversions() : table.conversions();
  }

  /// A constructor or a conversion may change an indexed value. The row is then stored as a handler
  /// would store it, or a lookup and a scan would disagree.
  private byte[] asApplicationReads(
      StoredTable table, TableType type, byte[] key, byte[] value, CallIndexes call) throws Fault {
    byte[] read;
    try {
      if (!keepsKey(type, key)) {
        throw Fault.invalid(
            "the application would never find this key, because it reads it as "
                + Objects.requireNonNull(type.keys()).decode(key, 0));
      }
      read = rewritten(type, value);
    } catch (RuntimeException rejected) {
      throw Fault.invalid("the application rejects it: " + rejected.getMessage());
    }
    if (Arrays.equals(value, read) || call.areIndexedAlike(type.storedName(), value, read)) {
      return value;
    }
    if (lacksParts && !table.isSameWithoutNulls(value, read)) {
      throw Fault.invalid(
          "the application changes an indexed value when it reads this row, and the leader's"
              + " release cannot rewrite it; give the value as the application reads it");
    }
    return lacksParts ? value : read;
  }

  private static void requireCondition(RowChange change, EditedRow row) throws Fault {
    byte[] old = row.old();
    if (change.getIfAbsent() && old != null && !row.isUnchanged()) {
      throw new Fault(RowFault.Kind.CONDITION_FAILED, "the row exists, with another value");
    }
    if (change.hasIfValue() && (old == null || !matches(row.table(), old, change.getIfValue()))) {
      throw new Fault(
          RowFault.Kind.CONDITION_FAILED,
          old == null ? "the row does not exist" : "the row does not have the expected value");
    }
  }

  private static boolean matches(StoredTable table, byte[] stored, String expected) throws Fault {
    String json = jsonOf(stored);
    try {
      return json.equals(expected)
          || table.isSame(table.allowingMissingFields().row(expected, stored[0]), stored);
    } catch (InvalidRequestException invalid) {
      throw Fault.invalid("the expected value cannot be compared: " + invalid.getMessage());
    }
  }

  private static String jsonOf(byte[] stored) {
    return new String(stored, 1, stored.length - 1, StandardCharsets.UTF_8);
  }
}

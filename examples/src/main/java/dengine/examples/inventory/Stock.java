package dengine.examples.inventory;

import dengine.machine.Codec;
import dengine.machine.SimpleStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/// How many of each item are in stock. No count ever goes below zero.
public final class Stock implements SimpleStateMachine<Stock.Change, Long> {
  /// Adds items, or removes them if the amount is negative.
  public record Change(String item, long amount) {}

  private final Map<String, Long> counts = new TreeMap<>();

  /// The number of items in stock.
  public long count(String item) {
    return counts.getOrDefault(item, 0L);
  }

  @Override
  public Codec<Change> codec() {
    return Codec.json(Change.class);
  }

  @Override
  public Long apply(Change change) {
    long count = count(change.item()) + change.amount();
    if (count < 0 || change.item().length() > 200) {
      throw new IllegalArgumentException("cannot apply " + change);
    }
    counts.put(change.item(), count);
    return count;
  }

  @Override
  public void save(OutputStream stream) throws IOException {
    DataOutputStream out = new DataOutputStream(stream);
    out.writeInt(counts.size());
    for (Map.Entry<String, Long> entry : counts.entrySet()) {
      out.writeUTF(entry.getKey());
      out.writeLong(entry.getValue());
    }
    out.flush();
  }

  @Override
  public void load(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(stream);
    counts.clear();
    for (int left = in.readInt(); left > 0; left--) {
      counts.put(in.readUTF(), in.readLong());
    }
  }

  @Override
  public OptionalLong digest() {
    return OptionalLong.of(counts.hashCode());
  }
}

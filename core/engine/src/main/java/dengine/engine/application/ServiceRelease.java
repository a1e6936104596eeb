package dengine.engine.application;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// What a node's release of the application could do as the leader. Each service is a set of
/// *features*: hashes of its commands, their components, and so on. A release that only adds
/// something has a superset. `docs/internals/peer-protocol.md` has the format. Immutable.
public final class ServiceRelease {

  /// The limit for all services together, because a report must fit into one chunk of a snapshot.
  public static final int MAX_FEATURES = 30_000;

  /// A fact about the node. Its bit in the format is its position in [#TRAIT_BITS].
  public enum Trait {
    /// It is a standalone server, which no deployment will ever give a service.
    SERVER,
    /// It wants to lead before a majority runs its release.
    EAGER,
    /// If it led, the releases that have led so far could no longer start.
    ENDS_ROLLBACK,
    /// It cannot read what another release has stored.
    INCOMPATIBLE,
    /// It declares an index that it cannot use yet, so some of its handlers could not run.
    LACKS_INDEX
  }

  private static final List<Trait> TRAIT_BITS =
      List.of(
          Trait.SERVER, Trait.EAGER, Trait.ENDS_ROLLBACK, Trait.INCOMPATIBLE, Trait.LACKS_INDEX);

  private final SortedMap<String, int[]> services;
  private final int[] details;
  private final byte[] encoded;
  private final long hash;
  private final String name;

  /// @param services the features of each in ascending order
  /// @param end where the services end in `encoded`
  private ServiceRelease(
      SortedMap<String, int[]> services, int[] details, byte[] encoded, int end) {
    this.details = details;
    this.services = services;
    this.encoded = encoded;
    this.hash = hashOf(encoded);
    this.name = "%08x".formatted((int) hashOf(Arrays.copyOfRange(encoded, 1, end)));
  }

  /// Never 0, because the variant of the UUID sets the highest bit.
  private static long hashOf(byte[] bytes) {
    return UUID.nameUUIDFromBytes(bytes).getLeastSignificantBits();
  }

  /// Describes a release by the features of each of its services.
  ///
  /// @param details hashes that neither name the release nor make it newer than another
  public static ServiceRelease of(
      Map<String, Set<Integer>> features, Collection<Trait> traits, Set<Integer> details) {
    SortedMap<String, int[]> services = new TreeMap<>();
    features.forEach(
        (name, all) -> services.put(name, all.stream().mapToInt(it -> it).sorted().toArray()));
    int bytes =
        services.entrySet().stream()
            .mapToInt(it -> 8 + utf8(it.getKey()).length + 4 * it.getValue().length)
            .sum();
    ByteBuffer out =
        ByteBuffer.allocate(5 + bytes + (details.isEmpty() ? 0 : 4 + 4 * details.size()));
    out.put((byte) traits.stream().distinct().mapToInt(ServiceRelease::bit).sum());
    out.putInt(services.size());
    services.forEach(
        (name, all) -> {
          out.putInt(utf8(name).length).put(utf8(name));
          out.putInt(all.length);
          Arrays.stream(all).forEach(out::putInt);
        });
    int[] sorted = details.stream().mapToInt(it -> it).sorted().toArray();
    if (sorted.length > 0) {
      out.putInt(sorted.length);
      Arrays.stream(sorted).forEach(out::putInt);
    }
    return new ServiceRelease(services, sorted, out.array(), 5 + bytes);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static int bit(Trait trait) {
    return 1 << TRAIT_BITS.indexOf(trait);
  }

  /// Reads what [#encode] has written; empty if it is malformed. Later releases may append fields.
  public static Optional<ServiceRelease> decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    SortedMap<String, int[]> services = new TreeMap<>();
    try {
      var unusedTraits = in.get();
      for (int left = count(in, 8); left > 0; left--) {
        byte[] name = new byte[count(in, 1)];
        in.get(name);
        services.put(new String(name, StandardCharsets.UTF_8), hashes(in));
      }
      int end = in.position();
      int[] details = in.remaining() < Integer.BYTES ? new int[0] : hashes(in);
      return Optional.of(new ServiceRelease(services, details, bytes.clone(), end));
    } catch (BufferUnderflowException truncated) {
      return Optional.empty();
    }
  }

  private static int[] hashes(ByteBuffer in) {
    int[] hashes = new int[count(in, 4)];
    Arrays.setAll(hashes, unused -> in.getInt());
    Arrays.sort(hashes);
    return hashes;
  }

  private static int count(ByteBuffer in, int bytesEach) {
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / bytesEach) {
      throw new BufferUnderflowException();
    }
    return count;
  }

  public byte[] encode() {
    return encoded.clone();
  }

  /// Identifies the features and the traits; never 0.
  public long hash() {
    return hash;
  }

  /// Identifies the features for operators.
  public String name() {
    return name;
  }

  /// The names of the services, in ascending order.
  public Set<String> services() {
    return Collections.unmodifiableSet(services.keySet());
  }

  public boolean is(Trait trait) {
    return (encoded[0] & bit(trait)) != 0;
  }

  /// Whether this release has all services and features of the other.
  public boolean covers(ServiceRelease other) {
    return hash == other.hash
        || other.services.entrySet().stream().allMatch(it -> has(it.getKey(), it.getValue()));
  }

  /// Whether this release has everything that the other has, and more.
  public boolean addsTo(ServiceRelease other) {
    return covers(other) && !other.covers(this);
  }

  /// Whether this release has a service with these features, which must be in ascending order.
  public boolean has(String service, int... features) {
    int[] own = services.get(service);
    if (own == null) {
      return false;
    }
    int found = 0;
    for (int i = 0; i < own.length && found < features.length; i++) {
      found += own[i] == features[found] ? 1 : 0;
    }
    return found == features.length;
  }

  public boolean hasDetail(int detail) {
    return Arrays.binarySearch(details, detail) >= 0;
  }

  /// Whether a service has too many features to list them, and has a single hash instead.
  public boolean isAbridged(String service) {
    int[] own = services.get(service);
    return own != null && own.length == 1;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ServiceRelease release && Arrays.equals(encoded, release.encoded);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(hash);
  }
}

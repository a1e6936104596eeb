package dengine.raft;

import dengine.raft.Membership.Member;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// The unmodifiable details of a [Membership], together with its [ClusterVersion] and the
/// identity of its cluster.
///
/// These cannot be components of that record, because a new component would break the record
/// patterns of existing applications. Here they also survive when an application copies a
/// configuration through the canonical constructor.
@SuppressWarnings("JdkObsolete") // the released component has this type
final class VersionedDetails extends AbstractMap<Integer, Member>
    implements SortedMap<Integer, Member> {

  private final SortedMap<Integer, Member> details;
  private final ClusterVersion version;
  private final long identity;

  VersionedDetails(SortedMap<Integer, Member> details, ClusterVersion version, long identity) {
    this.details = Collections.unmodifiableSortedMap(details);
    this.version = version;
    this.identity = identity;
  }

  static long identityOf(SortedMap<Integer, Member> details) {
    return details instanceof VersionedDetails versioned ? versioned.identity : 0;
  }

  static ClusterVersion versionOf(SortedMap<Integer, Member> details) {
    return details instanceof VersionedDetails versioned
        ? versioned.version
        : ClusterVersion.OLDEST;
  }

  @Override
  public @Nullable Member get(@Nullable Object id) {
    return details.get(id);
  }

  @Override
  public Set<Map.Entry<Integer, Member>> entrySet() {
    return details.entrySet();
  }

  @Override
  public @Nullable Comparator<? super Integer> comparator() {
    return details.comparator();
  }

  @Override
  public SortedMap<Integer, Member> subMap(Integer from, Integer to) {
    return details.subMap(from, to);
  }

  @Override
  public SortedMap<Integer, Member> headMap(Integer to) {
    return details.headMap(to);
  }

  @Override
  public SortedMap<Integer, Member> tailMap(Integer from) {
    return details.tailMap(from);
  }

  @Override
  public Integer firstKey() {
    return details.firstKey();
  }

  @Override
  public Integer lastKey() {
    return details.lastKey();
  }
}

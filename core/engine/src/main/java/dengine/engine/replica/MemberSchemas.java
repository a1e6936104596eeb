package dengine.engine.replica;

import dengine.engine.application.ApplicationCode;
import dengine.engine.file.MetaRecords;
import dengine.engine.spi.MetaStore;
import dengine.raft.Membership;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Knows which commands the other members can decode, so that no command enters the log that would
/// stop one of them. Their schemas come with their reports, and are stored for the case that a
/// member is down when this node restarts. Owned by the event loop.
public final class MemberSchemas {
  /// A report must fit into one chunk of a snapshot.
  private static final int MAX_SCHEMA_BYTES = 128 << 10;

  /// A member that cannot decode a command.
  ///
  /// @param isOutdated whether the member has not reported since this node started
  public record Obstacle(int member, String problem, boolean isOutdated) {}

  /// @param version the newest version of the state machine that the member's release can run
  private record Known(long hash, int version, String schema) {}

  private final ApplicationCode application;
  private final String own;
  private final long ownHash;
  private final Map<Integer, Known> members = new TreeMap<>();
  private final Set<Integer> heard = new HashSet<>();
  private final Map<Long, ApplicationCode.CommandCheck> checks = new HashMap<>();

  public MemberSchemas(ApplicationCode application, MetaStore meta) {
    this.application = application;
    String schema = application.schema();
    this.own = utf8(schema).length <= MAX_SCHEMA_BYTES ? schema : "";
    this.ownHash = hash(own);
    if (ownHash != 0) {
      meta.memberSchemas()
          .flatMap(bytes -> MetaRecords.decode(meta.incarnation(), bytes, MemberSchemas::read))
          .ifPresent(members::putAll);
    }
  }

  private static long hash(String schema) {
    return schema.isEmpty() ? 0 : UUID.nameUUIDFromBytes(utf8(schema)).getLeastSignificantBits();
  }

  /// The part of a report to a peer.
  ///
  /// @param its the peer's last report
  public PeerReport.Application reportTo(int peer, Optional<PeerReport> its, boolean replaying) {
    Known known = members.get(peer);
    boolean isNeeded =
        its.map(PeerReport::application)
            .map(it -> it.schemaHash() != 0 && it.heardSchemaHash() != ownHash)
            .orElse(true);
    return new PeerReport.Application(
        replaying, ownHash, known == null ? 0 : known.hash, isNeeded ? own : "");
  }

  /// Takes in a member's report, and returns whether the stored record is outdated now.
  public boolean reported(int peer, PeerReport report, Membership membership) {
    PeerReport.Application its = report.application();
    Known before = members.get(peer);
    String schema =
        before != null && before.hash == its.schemaHash() ? before.schema : its.schema();
    schema = its.schemaHash() == ownHash ? own : schema;
    if (ownHash == 0 || (schema.isEmpty() && its.schemaHash() != 0)) {
      return false; // the schema follows in the next report
    }
    heard.add(peer);
    Known now =
        schema.isEmpty()
            ? null
            : new Known(its.schemaHash(), report.newest().stateMachine(), schema);
    if (Objects.equals(before, now)) {
      return false;
    }
    members.compute(peer, (id, old) -> now);
    members.keySet().removeIf(member -> !membership.isMember(member));
    checks.clear();
    return true;
  }

  /// The first member that cannot decode a command; null if all can, as far as this node knows.
  public @Nullable Obstacle obstacleTo(byte[] command, Membership membership) {
    if (members.isEmpty()) {
      return null;
    }
    for (Map.Entry<Integer, Known> member : members.entrySet()) {
      Known known = member.getValue();
      // A release below the cluster's version has been replaced, or can no longer start.
      if (known.hash == ownHash
          || known.version < membership.version().stateMachine()
          || !membership.isMember(member.getKey())) {
        continue;
      }
      String problem =
          checks
              .computeIfAbsent(known.hash, hash -> application.checkFor(known.schema))
              .problem(command);
      if (problem != null) {
        return new Obstacle(member.getKey(), problem, !heard.contains(member.getKey()));
      }
    }
    return null;
  }

  /// Returns a task that stores `count:4 (member:4 version:4 length:4 schema)...`.
  public Consumer<MetaStore> store() {
    Map<Integer, Known> copy = new TreeMap<>(members);
    int bytes = 4 + copy.values().stream().mapToInt(it -> 12 + utf8(it.schema).length).sum();
    Consumer<ByteBuffer> body =
        out -> {
          out.putInt(copy.size());
          copy.forEach(
              (member, known) -> {
                byte[] schema = utf8(known.schema);
                out.putInt(member).putInt(known.version).putInt(schema.length).put(schema);
              });
        };
    return meta -> meta.setMemberSchemas(MetaRecords.encode(meta.incarnation(), bytes, body));
  }

  private static Map<Integer, Known> read(ByteBuffer in) {
    Map<Integer, Known> stored = new TreeMap<>();
    for (int count = in.getInt(); count > 0; count--) {
      int member = in.getInt();
      int version = in.getInt();
      String schema = text(in);
      stored.put(member, new Known(hash(schema), version, schema));
    }
    return stored;
  }

  /// Reads `length:4 utf8`.
  static String text(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}

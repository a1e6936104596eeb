package dengine.cli.erase;

import dengine.api.DEngineException;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.NodeReport;
import dengine.cli.erase.MemberCalls.Member;
import dengine.proto.v1.EraseFilesRequest;
import dengine.proto.v1.EraseFilesResponse;
import dengine.proto.v1.PurgeRequest;
import dengine.proto.v1.PurgeResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// One run of `dengine erase`. The members rewrite their files one at a time, so that a majority
/// always has its disks free for writes.
final class ClusterErasure {
  private static final int MAX_PASSES = 2;
  private static final long POLL_NANOS = 100_000_000;
  private static final String CLUSTER = "cluster";

  enum Kind {
    ERASED,
    REMAINS,
    /// A backup, an archive or an audit log that a member knows.
    COPY,
    /// Something that the command cannot judge.
    NOTE
  }

  record Finding(String where, Kind kind, String detail) {}

  private final MemberCalls members;
  private final Duration patience;
  private final Consumer<String> progress;

  ClusterErasure(MemberCalls members, Duration patience, Consumer<String> progress) {
    this.members = members;
    this.patience = patience;
    this.progress = progress;
  }

  List<Finding> run() {
    PurgeResponse purged = purge();
    List<Finding> findings = new ArrayList<>(eraseMembers(purged.getIndex()));
    purged.getRemainingList().forEach(it -> findings.add(new Finding(CLUSTER, Kind.REMAINS, it)));
    purged.getNotesList().forEach(it -> findings.add(new Finding(CLUSTER, Kind.NOTE, it)));
    findings.add(
        new Finding(
            "elsewhere",
            Kind.NOTE,
            "earlier backups and exports, and the disks of former members, are not erased"));
    return findings;
  }

  private PurgeResponse purge() {
    PurgeRequest request = PurgeRequest.newBuilder().setWaitMs(patience.toMillis()).build();
    List<String> reasons = new ArrayList<>();
    Set<Integer> codes = new HashSet<>();
    for (Member member : members.find()) {
      try {
        return members.call(member, node -> node.purge(request));
      } catch (CommandException failed) {
        reasons.add(member.name() + ": " + failed.getMessage());
        codes.add(failed.exitCode());
      }
    }
    int code = codes.contains(ExitCode.REJECTED) ? ExitCode.REJECTED : ExitCode.UNAVAILABLE;
    throw new CommandException(
        codes.contains(ExitCode.OUTCOME_UNKNOWN) ? ExitCode.OUTCOME_UNKNOWN : code,
        "no files were erased: " + String.join("; ", reasons));
  }

  /// A snapshot carries the leader's files to another member. So the leader goes first, and a pass
  /// counts only if the leader and the members have stayed the same.
  private List<Finding> eraseMembers(long index) {
    List<Finding> findings = new ArrayList<>();
    String doubt = "the leader or the members changed, so old files may have been passed on";
    try {
      for (int pass = 0; pass < MAX_PASSES; pass++) {
        List<Member> before = awaitApplied(index);
        findings.clear();
        before.forEach(member -> findings.addAll(erase(member, index)));
        if (epochOf(before).equals(epochOf(members.find()))) {
          return findings;
        }
      }
    } catch (CommandException | DEngineException failed) {
      doubt = "the members cannot be listed: " + failed.getMessage();
    }
    findings.add(new Finding(CLUSTER, Kind.REMAINS, doubt));
    return findings;
  }

  private record Epoch(long term, Set<Integer> members) {}

  private static Epoch epochOf(List<Member> members) {
    return new Epoch(
        reachable(members).mapToLong(NodeReport.Reachable::term).max().orElse(0),
        members.stream().map(Member::id).collect(Collectors.toSet()));
  }

  /// A member that is still behind when the leader drops its log needs a whole snapshot.
  private List<Member> awaitApplied(long index) {
    long start = System.nanoTime();
    List<Member> found = members.find();
    while (reachable(found).anyMatch(node -> node.appliedIndex() < index)
        && System.nanoTime() - start < patience.toNanos()) {
      LockSupport.parkNanos(POLL_NANOS);
      found = members.find();
    }
    return found;
  }

  private static Stream<NodeReport.Reachable> reachable(List<Member> members) {
    return members.stream().flatMap(member -> member.status().stream());
  }

  private List<Finding> erase(Member member, long index) {
    String name = member.name();
    progress.accept("erasing the files of " + name);
    var request = EraseFilesRequest.newBuilder().setIndex(index).setWaitMs(patience.toMillis());
    EraseFilesResponse response;
    try {
      response = members.call(member, node -> node.eraseFiles(request.build()));
    } catch (CommandException failed) {
      return List.of(new Finding(name, Kind.REMAINS, "not erased: " + failed.getMessage()));
    }
    List<Finding> findings = new ArrayList<>();
    response.getRemainingList().forEach(it -> findings.add(new Finding(name, Kind.REMAINS, it)));
    if (findings.isEmpty()) {
      findings.add(new Finding(name, Kind.ERASED, "log, snapshots and state"));
    }
    response.getCopiesList().forEach(it -> findings.add(new Finding(name, Kind.COPY, it)));
    response.getNotesList().forEach(it -> findings.add(new Finding(name, Kind.NOTE, it)));
    return findings;
  }
}

package dengine.testkit.simulation.workload;

import dengine.api.OutcomeUnknownException;
import dengine.api.ResultUnavailableException;
import dengine.api.service.CommandRejectedException;
import dengine.engine.replica.SupportedVersions;
import dengine.machine.Codec;
import dengine.machine.CommandFailedException;
import dengine.machine.SimpleStateMachine;
import dengine.machine.session.Envelope;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.machine.CommittedLogChecker;
import dengine.testkit.simulation.machine.SimulatedCluster;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// The order in which the nodes of a [PackWorkload] have applied their commands, and what the
/// callers were told. Each command is a serial number, and its result is its place in that order.
@NullMarked
final class PackHistory {

  /// Counts its commands, and throws for every tenth. It does not see indexes, so it gets packs.
  final class Counter implements SimpleStateMachine<String, String> {
    private int count;

    @Override
    public Codec<String> codec() {
      return Codec.string();
    }

    @Override
    public String apply(String command) {
      int serial = Integer.parseInt(command);
      applied(serial, count++);
      if (serial % 10 == 0) {
        throw new CommandRejectedException(outcomeOf(serial));
      }
      return outcomeOf(serial);
    }

    @Override
    public OptionalLong digest() {
      return OptionalLong.of(count);
    }

    @Override
    public void save(OutputStream out) throws IOException {
      new DataOutputStream(out).writeInt(count);
    }

    @Override
    public void load(InputStream in) throws IOException {
      count = new DataInputStream(in).readInt();
    }
  }

  private final SimulatedCluster cluster;
  private final List<Integer> order = new ArrayList<>();
  private final Map<Integer, Integer> places = new HashMap<>();
  private final Map<Integer, Throwable> failures = new HashMap<>();

  /// The last place of which a caller has been told.
  private int floor = -1;

  PackHistory(SimulatedCluster cluster) {
    this.cluster = cluster;
  }

  int floor() {
    return floor;
  }

  private String outcomeOf(int serial) {
    return serial + " at " + places.get(serial);
  }

  private void applied(int serial, int place) {
    if (place == order.size()) {
      order.add(serial);
      require(places.put(serial, place) == null, () -> "command " + serial + " was applied twice");
    }
    require(order.get(place) == serial, () -> "the nodes have different commands at " + place);
  }

  /// Takes what a caller was told, and returns whether that was the machine's outcome.
  ///
  /// @param floorBefore the [#floor] when the command was submitted
  boolean ended(int serial, int floorBefore, @Nullable String result, @Nullable Throwable failure) {
    if (failure != null && !(failure instanceof CommandFailedException)) {
      failures.put(serial, failure);
      return false;
    }
    String told =
        failure instanceof CommandFailedException ? failure.getCause().getMessage() : result;
    require(
        outcomeOf(serial).equals(told) && (failure != null) == (serial % 10 == 0),
        () -> "the caller of command " + outcomeOf(serial) + " got another outcome: " + told);
    int place = places.getOrDefault(serial, -1);
    require(place > floorBefore, () -> "command " + serial + " has overtaken one that had ended");
    floor = Math.max(floor, place);
    return true;
  }

  /// Compares the failures and the committed log with what was applied.
  void judge() {
    failures.forEach(this::judgeFailure);
    CommittedLogChecker log = cluster.checker().committed();
    Map<Integer, Long> firstTerms = new HashMap<>();
    int engine = 0;
    for (long index = 1; index <= log.lastIndex(); index++) {
      Entry entry = log.entry(index);
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        engine = Membership.decode(entry.payload()).version().engine();
      } else if (entry.kind() == Entry.Kind.COMMAND && Envelope.of(entry.payload()).isPack()) {
        require(
            engine >= SupportedVersions.PACKED_COMMANDS,
            () ->
                "the log has a pack that the cluster version does not permit, at " + entry.index());
        List<Integer> serials =
            Envelope.commands(entry.payload()).stream()
                .map(command -> Integer.parseInt(new String(command, StandardCharsets.UTF_8)))
                .toList();
        judgePack(serials);
        long firstTerm = firstTerms.computeIfAbsent(serials.getFirst(), unused -> entry.term());
        cluster
            .coverage()
            .hit(firstTerm == entry.term() ? "pack" : "pack repeated in a later term");
      }
    }
    cluster.checker().verify();
  }

  private void judgeFailure(int serial, Throwable failure) {
    boolean saysApplied = failure instanceof ResultUnavailableException;
    require(
        places.containsKey(serial) ? failure instanceof OutcomeUnknownException : !saysApplied,
        () -> "command " + outcomeOf(serial) + " has ended with " + failure);
  }

  /// Either none of its commands is applied, or all of them in the order of their submission.
  private void judgePack(List<Integer> serials) {
    Integer first = places.get(serials.getFirst());
    require(
        first == null
            ? serials.stream().noneMatch(places::containsKey)
            : order.stream()
                .skip(first)
                .limit(serials.size())
                .toList()
                .equals(serials.stream().sorted().toList()),
        () -> "a pack was not applied as a whole and in order: " + serials);
    Throwable failure = failures.get(serials.getFirst());
    if (failure instanceof ResultUnavailableException) {
      cluster.coverage().hit("pack received in a snapshot");
    } else if (failure != null && first != null) {
      cluster.coverage().hit("pack applied, outcome unknown");
    }
  }

  /// Only records the violation, because the engine and futures catch what is thrown in them.
  private void require(boolean holds, Supplier<String> violation) {
    if (!holds) {
      var unused = cluster.checker().violated(new Violation(violation.get()));
    }
  }
}

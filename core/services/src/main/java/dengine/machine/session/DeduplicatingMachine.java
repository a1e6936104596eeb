package dengine.machine.session;

import dengine.engine.application.ApplicationCode;
import dengine.engine.application.ForwardingStateMachine;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.raft.Entry;
import dengine.raft.RecoveredLog;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Wraps an application's state machine so that it gets only the first copy of each command.
///
/// No results are stored. The submitting node applies every entry itself, so its [Submitter] gets
/// the result of the first copy from here. The result that the engine sees is the [Verdict]. In a
/// snapshot, the machine's name and the sessions precede the application's bytes.
public final class DeduplicatingMachine extends ForwardingStateMachine
    implements ApplicationCode.Host {

  /// The number of sessions that a replica keeps. It is part of the format: all nodes must agree.
  public static final int MAX_SESSIONS = 256;

  private static final int READ_BYTES = 1 << 20;

  /// An entry that this node has submitted, and its places in an [UnwrappedBatch].
  private record Own(Envelope envelope, int from, int to) {}

  private final String name;
  private final int tag;
  private final StateMachine inner;
  private final SessionTable sessions;
  private final Submitter submitter;

  /// How many more commands than entries were applied.
  private final AtomicLong packedCommands = new AtomicLong();

  /// @param maxSessions [#MAX_SESSIONS], or fewer in a test
  /// @param submitter this node's
  public DeduplicatingMachine(
      String name, StateMachine inner, int maxSessions, Submitter submitter) {
    super(inner);
    this.name = MachineName.requireValid(name);
    this.tag = MachineName.tag(name);
    this.inner = inner;
    this.sessions = new SessionTable(maxSessions);
    this.submitter = submitter;
  }

  /// Rebuilds the sessions up to the index at which a machine with its own storage continues. Call
  /// it before the node starts. If that state does not match the log, the node's recovery discards
  /// or replaces it, and these sessions with it.
  public void recoverSessions(StorageEngine storage) {
    long applied = inner.appliedIndex();
    Optional<SnapshotStore.Snapshot> newest = storage.snapshots().latest();
    long next = newest.map(snapshot -> snapshot.point().position().index()).orElse(0L) + 1;
    RecoveredLog log = storage.log().recovered().log();
    if (applied == 0 || applied < next - 1 || log.base().index() >= next) {
      return;
    }
    newest.ifPresent(snapshot -> readSessions(storage.snapshots(), snapshot));
    long last = Math.min(applied, log.lastIndex());
    while (next <= last) {
      for (Entry entry : storage.log().read(next, last, READ_BYTES)) {
        if (entry.kind() == Entry.Kind.COMMAND && Envelope.isIn(entry.payload())) {
          var unused = sessions.admit(open(entry.payload()).ticket(), entry.index());
        }
        next++;
      }
    }
  }

  private void readSessions(SnapshotStore snapshots, SnapshotStore.Snapshot snapshot) {
    try (SnapshotStore.Reading reading = snapshots.open(snapshot.point().position())) {
      readSessions(reading.stream());
    } catch (IOException failure) {
      throw new StorageException.Inconsistent(
          "the snapshot at " + snapshot.point().position() + " cannot be read: " + failure,
          failure);
    }
  }

  private void readSessions(InputStream snapshot) throws IOException {
    if (!MachineName.inSnapshot(snapshot).equals(Optional.of(name))) {
      throw new IOException("it was not written by the state machine \"" + name + '"');
    }
    sessions.read(new DataInputStream(snapshot));
  }

  private Envelope open(byte[] command) {
    Envelope envelope = Envelope.of(command);
    if (envelope.tag() != tag) {
      throw new IllegalStateException("the command is not for the state machine \"" + name + '"');
    }
    return envelope;
  }

  @Override
  public void apply(Batch batch) {
    List<Own> own = new ArrayList<>();
    UnwrappedBatch unwrapped = new UnwrappedBatch(batch);
    for (int i = 0; i < batch.size(); i++) {
      Envelope envelope = batch.isCommand(i) ? admit(batch, i) : null;
      if (envelope == null) {
        unwrapped.add(i, null);
        continue;
      }
      int from = unwrapped.size();
      for (byte[] command : Envelope.commands(batch.command(i))) {
        unwrapped.add(i, command);
      }
      if (envelope.session() == submitter.session()) {
        own.add(new Own(envelope, from, unwrapped.size()));
      }
    }
    inner.apply(unwrapped);
    packedCommands.addAndGet(unwrapped.size() - batch.size());
    for (Own call : own) {
      List<@Nullable Object> results = unwrapped.results().subList(call.from, call.to);
      submitter.applied(
          call.envelope.number(), call.envelope.isPack() ? results : results.getFirst());
    }
    submitter.reachedTerm(batch.term(batch.size() - 1));
  }

  /// Returns the envelope of a command if this is its first copy, and otherwise null.
  private @Nullable Envelope admit(Batch batch, int i) {
    if (!Envelope.isIn(batch.command(i))) {
      batch.complete(i, "ignored: a replica takes commands through submit, not Node.propose");
      return null;
    }
    Envelope envelope = open(batch.command(i));
    Verdict verdict = sessions.admit(envelope.ticket(), batch.index(i));
    batch.complete(i, verdict);
    return verdict == Verdict.FIRST ? envelope : null;
  }

  /// A replay takes time for each command of a pack.
  @Override
  public long changedKeys() {
    return inner.changedKeys() + packedCommands.get();
  }

  @Override
  public Optional<View> view() {
    ByteArrayOutputStream header = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(header)) {
      MachineName.write(name, out);
      sessions.write(out);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return inner.view().map(state -> new ViewWithHeader(header, state));
  }

  private record ViewWithHeader(ByteArrayOutputStream header, View state) implements View {
    @Override
    public void writeTo(OutputStream out) throws IOException {
      header.writeTo(out);
      state.writeTo(out);
    }

    @Override
    public String writeParts(SnapshotParts.Writer parts) throws IOException {
      parts.write(SnapshotParts.PREFIX, header::writeTo);
      return state.writeParts(parts);
    }

    @Override
    public long minBytes(boolean asParts) {
      return header.size() + state.minBytes(asParts);
    }

    @Override
    public void close() {
      state.close();
    }
  }

  @Override
  public void restore(InputStream snapshot, long index, long term, long time) throws IOException {
    submitter.skippingEntries();
    readSessions(snapshot);
    inner.restore(snapshot, index, term, time);
    submitter.reachedTerm(term);
  }

  @Override
  public void restoreParts(SnapshotParts parts, long index, long term, long time)
      throws IOException {
    SnapshotPart header =
        parts.prefix().orElseThrow(() -> new IOException("it was not written by a Replica"));
    submitter.skippingEntries();
    try (InputStream in = new BufferedInputStream(parts.open(header))) {
      readSessions(in);
    }
    inner.restoreParts(parts.withoutPrefix(), index, term, time);
    submitter.reachedTerm(term);
  }

  @Override
  public OptionalLong digest() {
    OptionalLong state = inner.digest();
    return state.isEmpty() ? state : OptionalLong.of(state.getAsLong() + sessions.digest());
  }

  @Override
  public boolean discard() {
    boolean discarded = inner.discard();
    if (discarded) {
      sessions.clear();
    }
    return discarded;
  }

  @Override
  public ApplicationCode application() {
    return ApplicationCode.of(inner);
  }

  @Override
  public int requiredVersion(byte[] command) {
    return Envelope.isIn(command) ? Envelope.of(command).requiredVersion() : 1;
  }

  @Override
  public boolean mayTakeLong(byte[] command) {
    return Envelope.isIn(command)
        && (Envelope.of(command).isPack() || inner.mayTakeLong(Envelope.payload(command)));
  }

  @Override
  public long growth(byte[] command) {
    return sumOf(command, inner::growth);
  }

  @Override
  public long bytesWritten(byte[] command) {
    return sumOf(command, inner::bytesWritten);
  }

  /// Gives no credit for a command that frees space, because that is only an estimate.
  private static long sumOf(byte[] entry, ToLongFunction<byte[]> bytes) {
    long sum = 0;
    if (Envelope.isIn(entry)) {
      for (byte[] command : Envelope.commands(entry)) {
        sum += Math.max(0, bytes.applyAsLong(command));
      }
    }
    return sum;
  }

  /// An application's digest is usually a sum of hash codes, which changes with any new field.
  @Override
  public boolean digestDependsOnRelease() {
    return true;
  }
}

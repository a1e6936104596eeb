package dengine.machine.service;

import dengine.json.JsonState;
import dengine.machine.definition.ServiceParts;
import dengine.machine.typed.Callbacks;
import dengine.machine.typed.FailureLog;
import dengine.machine.typed.MemorySnapshot;
import dengine.machine.typed.TrialLoad;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Saves and restores the application's part of a service's state. The log is deleted behind a
/// snapshot, so each one is verified in the background before it is written (rule A12).
/// Thread-safe.
final class StateSnapshots<S> {
  private final ServiceParts<S, ?, ?> parts;
  private final @Nullable JsonState<S> json;
  private final FailureLog log;
  private final TrialLoad trials;

  /// Writes a state that was captured earlier.
  interface Captured {
    void writeTo(OutputStream out) throws IOException;
  }

  StateSnapshots(ServiceParts<S, ?, ?> parts, FailureLog log) {
    this.parts = parts;
    this.json =
        parts.stateCodec == null && parts.tables == null ? new JsonState<>(parts.factory) : null;
    this.log = log;
    this.trials = new TrialLoad(parts.name);
  }

  S create() {
    return json != null
        ? json.create()
        : Objects.requireNonNull(parts.factory.get(), "the factory returned null");
  }

  void write(S state, OutputStream out) throws IOException {
    if (json != null) {
      json.write(state, out);
    } else {
      out.write(Objects.requireNonNull(parts.stateCodec).encoder().apply(state));
    }
  }

  S read(InputStream in) throws IOException {
    return json != null
        ? json.read(in)
        : Objects.requireNonNull(
            Objects.requireNonNull(parts.stateCodec).decoder().apply(in.readAllBytes()),
            "the state's codec returned null");
  }

  /// The default digest; empty if the state is too large for it, or has its own format.
  OptionalLong defaultDigest(S state, int maxValues) throws IOException {
    return json == null ? OptionalLong.empty() : json.digest(state, maxValues);
  }

  /// The application's digest; empty if it has none, or if that throws.
  OptionalLong ownDigest(S state) {
    ToLongFunction<S> digest = parts.digest;
    return digest == null
        ? OptionalLong.empty()
        : Callbacks.digest(() -> OptionalLong.of(digest.applyAsLong(state)), log);
  }

  /// Does the part of a snapshot for which commands have to wait.
  Captured capture(S state) throws IOException {
    OptionalLong digest = ownDigest(state);
    MemorySnapshot bytes = new MemorySnapshot();
    // A digest is the application's own definition of its state.
    FieldOutline outline = json == null && digest.isEmpty() ? FieldOutline.of(state) : null;
    S copy =
        parts.view == null
            ? null
            : Objects.requireNonNull(parts.view.apply(state), "snapshotView returned null");
    if (copy == null || (outline != null && !outline.equals(FieldOutline.of(copy)))) {
      write(state, bytes);
      return out -> verifyAndWrite(bytes, digest, outline, out);
    }
    Map<String, Long> fields = json == null ? Map.of() : json.hashFields(state, false);
    return out -> {
      if (json == null) {
        write(copy, bytes);
      } else {
        json.writeCopy(copy, bytes);
        // Afterwards, to notice commands that have changed the copy meanwhile.
        requireSame(fields, json.hashFields(copy, true));
      }
      verifyAndWrite(bytes, digest, outline, out);
    };
  }

  private static void requireSame(Map<String, Long> state, Map<String, Long> copy)
      throws IOException {
    for (Map.Entry<String, Long> field : state.entrySet()) {
      if (!field.getValue().equals(copy.get(field.getKey()))) {
        throw new IOException(
            ("%s: the copy from snapshotView differs from the state. It must have every field, keep"
                    + " the order of linked collections, and share nothing that commands change")
                .formatted(field.getKey()));
      }
    }
  }

  private void verifyAndWrite(
      MemorySnapshot bytes, OptionalLong digest, @Nullable FieldOutline outline, OutputStream out)
      throws IOException {
    Optional<S> loaded;
    try {
      loaded =
          json != null
              ? json.verify(bytes.reader())
              : trials.fits(bytes.size()) ? Optional.of(read(bytes.reader())) : Optional.empty();
    } catch (IOException | RuntimeException failure) {
      throw new IOException("the saved state cannot be restored: " + failure.getMessage(), failure);
    }
    if (digest.isPresent() && loaded.isPresent() && !ownDigest(loaded.get()).equals(digest)) {
      throw new IOException(
          "the saved state is incomplete: its digest differs once it is restored");
    }
    if (outline != null && loaded.isPresent()) {
      Optional<String> lost =
          outline.lostIn(FieldOutline.of(loaded.get()), FieldOutline.of(create()));
      if (lost.isPresent()) {
        throw new IOException(
            lost.get() + ": stateCodec does not restore this field; save it, or mark it transient");
      }
    }
    bytes.writeTo(out);
  }
}

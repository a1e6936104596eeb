package dengine.engine.loop;

import dengine.engine.apply.Applier;
import dengine.engine.event.PendingCall;
import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Collects the external effects of one turn of the event loop. They are carried out at the end of
/// the turn, disk effects first. Owned by the event loop.
final class EffectBatch {

  private final List<Effect.Persist> persists = new ArrayList<>();
  private final List<Effect.Compact> compactions = new ArrayList<>();
  private final List<Effect.Found> bootstraps = new ArrayList<>();
  private final List<Effect.Send> sends = new ArrayList<>();

  /// The applier needs it in this order.
  private final List<Consumer<Applier>> applierWork = new ArrayList<>();

  private final List<Effect.ServeReads> servedReads = new ArrayList<>();
  private final List<Effect.SendSnapshot> snapshotSends = new ArrayList<>();
  private final List<Effect.FetchSnapshot> snapshotFetches = new ArrayList<>();

  void add(Effect.Persist persist) {
    persists.add(persist);
  }

  void add(Effect.Compact compact) {
    compactions.add(compact);
  }

  void add(Effect.Found effect) {
    bootstraps.add(effect);
    applierWork.add(applier -> applier.bootstrap(effect.membership()));
  }

  void add(Effect.Send send) {
    sends.add(send);
  }

  void add(List<Entry> entries, List<PendingCall.Write> calls) {
    applierWork.add(applier -> applier.apply(entries, calls));
  }

  void add(Effect.Install install) {
    applierWork.add(applier -> applier.install(install.point()));
  }

  void add(Effect.ServeReads reads) {
    servedReads.add(reads);
  }

  void add(Effect.SendSnapshot send) {
    snapshotSends.add(send);
  }

  void add(Effect.FetchSnapshot fetch) {
    snapshotFetches.add(fetch);
  }

  /// Passes on what the disk has to do: the disk is the slowest, and works while the loop does the
  /// rest.
  void toDisk(EventLoop.Components components) {
    if (!persists.isEmpty()) {
      components.writer().submit(persists);
      for (Effect.Persist persist : persists) {
        persist.reset().ifPresent(point -> components.snapshots().logBegins(point.position()));
      }
      persists.clear();
    }
    for (Effect.Compact compact : compactions) {
      components.writer().compact(compact);
      components.snapshots().logBegins(compact.upTo());
    }
    compactions.clear();
    bootstraps.forEach(components.writer()::bootstrap);
    bootstraps.clear();
  }

  /// Passes on everything else: messages to peers, work for the applier, snapshot transfers.
  void toOthers(EventLoop.Components components) {
    while (!sends.isEmpty()) {
      int peer = sends.getFirst().to();
      components.transport().sendAll(peer, takeMessagesTo(peer));
    }
    for (Consumer<Applier> work : applierWork) {
      work.accept(components.applier());
    }
    applierWork.clear();
    components.applier().endTurn();
    for (Effect.ServeReads reads : servedReads) {
      components.applier().serve(reads.tickets(), reads.index());
    }
    servedReads.clear();
    snapshotSends.forEach(components.snapshots().transfers()::send);
    snapshotSends.clear();
    snapshotFetches.forEach(components.snapshots().transfers()::fetch);
    snapshotFetches.clear();
  }

  private List<Message> takeMessagesTo(int peer) {
    List<Message> messages = new ArrayList<>();
    int kept = 0;
    for (int i = 0; i < sends.size(); i++) {
      Effect.Send send = sends.get(i);
      if (send.to() == peer) {
        messages.add(send.message());
      } else {
        sends.set(kept++, send);
      }
    }
    while (sends.size() > kept) {
      sends.removeLast();
    }
    return messages;
  }

  /// Drops all effects: the turn has failed.
  void clear() {
    persists.clear();
    compactions.clear();
    bootstraps.clear();
    sends.clear();
    applierWork.clear();
    servedReads.clear();
    snapshotSends.clear();
    snapshotFetches.clear();
  }
}

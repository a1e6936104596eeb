package dengine.recipes;

import dengine.api.ClosedException;
import dengine.api.DEngineException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An instance of a service that this process has registered. It is renewed until this is closed.
public final class ServiceRegistration implements AutoCloseable {

  private static final System.Logger LOG = System.getLogger(ServiceRegistration.class.getName());
  private static final long PAUSE_MILLIS = 500;

  private final Supplier<OwnedKey> registering;

  // Guarded by `this`.
  private OwnedKey place;
  private boolean closed;
  private boolean underWay;

  ServiceRegistration(Supplier<OwnedKey> registering) {
    this.registering = registering;
    this.place = registering.get();
    place.whenLost(this::registerAgain);
  }

  /// Whether the instance is registered at present, as far as this machine's clock can tell.
  public synchronized boolean isRegistered() {
    return !closed && place.isOwned();
  }

  /// The cluster could not be reached for too long. Tries until it answers.
  private void registerAgain() {
    while (begin()) {
      try {
        end(registering.get());
        return;
      } catch (ClosedException over) {
        end(null);
        return;
      } catch (DEngineException failure) {
        end(null);
        LOG.log(System.Logger.Level.DEBUG, "event=not-registered cause={0}", failure);
      }
      try {
        Thread.sleep(PAUSE_MILLIS);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /// Begins an attempt, for which [#close] waits; false if this is closed.
  private synchronized boolean begin() {
    underWay = !closed;
    return underWay;
  }

  private synchronized void end(@Nullable OwnedKey next) {
    underWay = false;
    notifyAll();
    if (next != null) {
      place = next;
      next.whenLost(this::registerAgain);
    }
  }

  /// Removes the instance from the registry. Throws no exception.
  @Override
  public void close() {
    OwnedKey last;
    boolean interrupted = false;
    synchronized (this) {
      closed = true;
      while (underWay) {
        try {
          wait();
        } catch (InterruptedException e) {
          interrupted = true; // the attempt ends within the client's deadline
        }
      }
      last = place;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    last.giveUp();
  }
}

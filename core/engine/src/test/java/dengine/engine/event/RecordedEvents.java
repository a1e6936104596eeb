package dengine.engine.event;

import dengine.raft.Event;
import java.util.ArrayList;
import java.util.List;

/// Records the events that an event loop would have received.
public final class RecordedEvents implements EventQueue {

  public final List<Event> heard = new ArrayList<>();

  @Override
  public void post(Event event, boolean inline) {
    heard.add(event);
  }

  @Override
  public void postAndComplete(Event event, Runnable completions) {
    heard.add(event);
    completions.run();
  }
}

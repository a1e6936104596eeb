package dengine.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;

/// The application's availability, which Actuator's probes report, limited by that of its nodes.
///
/// It asks the nodes instead of publishing their readiness as events. An event would overwrite the
/// application's own state, come back to the node through [SpringProbe], and deregister all
/// instances from discovery during an election.
final class NodeAvailability extends ApplicationAvailabilityBean {

  private final NodeSupervisor nodes;

  NodeAvailability(NodeSupervisor nodes) {
    this.nodes = nodes;
  }

  /// The other getters call this one.
  @Override
  public <S extends AvailabilityState> @Nullable AvailabilityChangeEvent<S> getLastChangeEvent(
      Class<S> type) {
    AvailabilityChangeEvent<S> reported = super.getLastChangeEvent(type);
    AvailabilityState limit = null;
    if (type.equals(LivenessState.class) && !nodes.areLive()) {
      limit = LivenessState.BROKEN;
    } else if (type.equals(ReadinessState.class) && !nodes.areReady()) {
      limit = ReadinessState.REFUSING_TRAFFIC;
    }
    return limit == null || (reported != null && reported.getState().equals(limit))
        ? reported
        : new AvailabilityChangeEvent<>(this, type.cast(limit));
  }
}

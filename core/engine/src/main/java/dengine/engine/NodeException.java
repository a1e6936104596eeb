package dengine.engine;

import dengine.engine.spi.Capacity;
import dengine.raft.Refusal;
import org.jspecify.annotations.Nullable;

/// A request to a [Node] failed. The subtype says whether the request may have taken effect.
public abstract sealed class NodeException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private NodeException(String message, @Nullable Throwable cause) {
    super(message, cause, false, false); // thrown in large numbers under overload: no stack traces
  }

  /// The node rejected the request. Nothing was written.
  public static non-sealed class Refused extends NodeException {
    private static final long serialVersionUID = 1L;
    private final transient Refusal refusal;

    /// Creates the exception for the given reason.
    public Refused(Refusal refusal) {
      this(refusal, refusal.toString());
    }

    private Refused(Refusal refusal, String message) {
      super(message, null);
      this.refusal = refusal;
    }

    /// The reason.
    public Refusal refusal() {
      return refusal;
    }
  }

  /// The data quota is reached on this node or on another voter, and the command would add data.
  /// Nothing was written.
  public static final class QuotaExceeded extends Refused {

    private static final long serialVersionUID = 1L;

    private final int node;
    private final transient Capacity capacity;

    /// Creates the exception for a node that has reached its quota.
    ///
    /// @param node the node whose state is full
    /// @param capacity that node's usage and quota
    public QuotaExceeded(int node, Capacity capacity) {
      super(
          new Refusal.Overloaded("capacity"),
          "the state of node "
              + node
              + " is full: "
              + capacity.usedBytes()
              + " of "
              + capacity.limitBytes()
              + " bytes");
      this.node = node;
      this.capacity = capacity;
    }

    /// The node whose state is full.
    public int node() {
      return node;
    }

    /// That node's usage and quota.
    public Capacity capacity() {
      return capacity;
    }
  }

  /// The command is or was in this node's log. It may or may not take effect.
  public static non-sealed class OutcomeUnknown extends NodeException {
    private static final long serialVersionUID = 1L;

    /// Creates the exception with the reason why the outcome is unknown.
    public OutcomeUnknown(String why) {
      super(why, null);
    }
  }

  /// The command is committed and takes effect, but this node does not have its result.
  public static final class ResultUnavailable extends OutcomeUnknown {
    private static final long serialVersionUID = 1L;

    /// Creates the exception with the reason why the result is unavailable.
    public ResultUnavailable(String why) {
      super(why);
    }
  }

  /// The request timed out. Nothing was written.
  public static final class DeadlinePassed extends NodeException {
    private static final long serialVersionUID = 1L;

    /// Creates the exception with a message.
    public DeadlinePassed(String what) {
      super(what, null);
    }
  }

  /// The node has stopped. Nothing was written.
  public static final class Stopped extends NodeException {
    private static final long serialVersionUID = 1L;

    /// Creates the exception with the reason for the stop, and its cause if there is one.
    public Stopped(String why, @Nullable Throwable cause) {
      super(why, cause);
    }
  }
}

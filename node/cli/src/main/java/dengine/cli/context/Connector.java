package dengine.cli.context;

import dengine.api.Admin;
import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.client.ReplicaClient;
import dengine.proto.v1.ServiceToolsGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Opens connections to clusters.
public interface Connector {

  /// The same with protected connections.
  Connector secured(SecurityOptions.Security security);

  /// Connects a client to the cluster at these endpoints.
  ///
  /// @param endpoints one or more `host:port`
  /// @param timeout longest time for a call, including its retries
  Client connect(List<String> endpoints, Duration timeout);

  /// Connects a client that makes one gRPC call per request, like the original, instead of using a
  /// session stream.
  Client connectUnary(List<String> endpoints, Duration timeout);

  /// Connects to the cluster at these endpoints for administration.
  AdminConnection admin(List<String> endpoints, Duration timeout);

  /// Asks all these nodes in parallel for their status.
  ///
  /// @param timeout longest time to wait for a response
  /// @return one report per endpoint, in the same order
  List<NodeReport> status(List<String> endpoints, Duration timeout);

  /// Asks one node for the members that it knows. Needs no leader and no key-value store.
  ///
  /// @return their ids by address, in the order of the ids; empty if the node does not respond
  Map<String, Integer> members(String address, Duration timeout);

  /// Takes a node out of service, or back into it.
  ///
  /// @param address of that node
  /// @param out false for back into service
  /// @param persist whether the drain survives restarts
  /// @throws CommandException if the node does not respond
  void drain(String address, boolean out, boolean persist, Duration timeout);

  /// A client of a service, whose events stay JSON.
  ReplicaClient<String> service(List<String> endpoints, String name, Duration timeout);

  /// A connection to the tools for services on one node.
  ServiceTools serviceTools(String address, Duration timeout);

  /// Calls `dengine.v1.ServiceTools`.
  interface ServiceTools extends AutoCloseable {
    /// A stub for one call, whose timeout starts now.
    ///
    /// @throws io.grpc.StatusRuntimeException if the user cannot be authenticated
    ServiceToolsGrpc.ServiceToolsBlockingStub stub();

    @Override
    void close();
  }

  /// A connection for administration.
  interface AdminConnection extends AutoCloseable {

    /// Changes members, leadership and snapshots.
    Admin admin();

    /// An index that covers every write acknowledged before this call, as confirmed by a majority.
    long readIndex(Duration timeout);

    /// The states of the cluster, as seen by one node at a time.
    Lifecycle lifecycle();

    /// The states of the node at this address.
    Lifecycle lifecycleAt(String address);

    @Override
    void close();
  }
}

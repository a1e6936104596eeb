package dengine.bench.peers.nodes;

import com.alipay.remoting.CustomSerializerManager;
import com.alipay.remoting.DefaultCustomSerializer;
import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.rpc.RequestCommand;
import com.alipay.remoting.rpc.ResponseCommand;
import com.alipay.remoting.rpc.protocol.RpcCommandCode;
import com.alipay.remoting.rpc.protocol.RpcProtocol;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.remoting.rpc.protocol.RpcResponseCommand;
import com.alipay.remoting.rpc.protocol.RpcResponseProcessor;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;

/// [JRaftNodes] behind SOFAJRaft's RPC client and server, as in its counter example.
///
/// Unlike the example, a message is eight bytes instead of a Hessian object, and the network
/// threads process messages themselves instead of passing each one to a thread pool.
final class JRaftRemote implements Nodes {

  /// The response to a command that failed. The counter is never negative.
  private static final long FAILED = -1;

  private static final class LongSerializer extends DefaultCustomSerializer {
    @Override
    public <T extends RequestCommand> boolean serializeContent(T request, InvokeContext context) {
      request.setContent(Counter.encode((Long) ((RpcRequestCommand) request).getRequestObject()));
      return true;
    }

    @Override
    public <T extends ResponseCommand> boolean serializeContent(T response) {
      response.setContent(
          Counter.encode((Long) ((RpcResponseCommand) response).getResponseObject()));
      return true;
    }

    @Override
    public <T extends RequestCommand> boolean deserializeContent(T request) {
      ((RpcRequestCommand) request).setRequestObject(Counter.decode(request.getContent()));
      return true;
    }

    @Override
    public <T extends ResponseCommand> boolean deserializeContent(
        T response, InvokeContext context) {
      ((RpcResponseCommand) response).setResponseObject(Counter.decode(response.getContent()));
      return true;
    }
  }

  private record RemoteResponse(RpcContext call) implements Response {
    @Override
    public void succeeded(long value) {
      call.sendResponse(value);
    }

    @Override
    public void failed(Object why) {
      call.sendResponse(FAILED);
    }
  }

  private record AddProcessor(Node node) implements RpcProcessor<Long> {
    @Override
    public void handleRequest(RpcContext call, Long amount) {
      JRaftNodes.add(node, amount, new RemoteResponse(call));
    }

    @Override
    public String interest() {
      return Long.class.getName();
    }

    @Override
    public Executor executor() {
      return Runnable::run;
    }
  }

  private final JRaftNodes nodes;
  private final RpcClient client;

  JRaftRemote(Path data) throws IOException {
    CustomSerializerManager.registerCustomSerializer(Long.class.getName(), new LongSerializer());
    nodes = new JRaftNodes(data, JRaftRemote::serve);
    CliClientServiceImpl service = new CliClientServiceImpl();
    service.init(new CliOptions());
    client = service.getRpcClient();
  }

  private static void serve(Node node, BoltRpcServer server) {
    server.registerProcessor(new AddProcessor(node));
    // Bolt has one such processor per process, so this applies to the client too.
    server
        .getServer()
        .registerProcessor(
            RpcProtocol.PROTOCOL_CODE,
            RpcCommandCode.RPC_RESPONSE,
            new RpcResponseProcessor(ImmediateEventExecutor.INSTANCE));
  }

  @Override
  public boolean findLeader() {
    return nodes.findLeader();
  }

  @Override
  public void add(long amount, Response response) throws InterruptedException, RemotingException {
    client.invokeAsync(
        nodes.leaderAddress(),
        amount,
        (result, failure) -> {
          if (failure != null) {
            response.failed(failure);
          } else if (result instanceof Long value && value != FAILED) {
            response.succeeded(value);
          } else {
            response.failed("the node responded with " + result);
          }
        },
        SlotRunner.PATIENCE.toMillis());
  }

  @Override
  public List<Counter> counters() {
    return nodes.counters();
  }
}

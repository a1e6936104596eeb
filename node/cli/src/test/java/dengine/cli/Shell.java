package dengine.cli;

import static org.awaitility.Awaitility.await;

import dengine.api.Admin;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterMember;
import dengine.api.ClusterMember.Standing;
import dengine.api.Lifecycle;
import dengine.api.ReadPolicy;
import dengine.cli.context.CommandContext;
import dengine.cli.context.Connector;
import dengine.cli.context.Connector.AdminConnection;
import dengine.cli.context.NodeReport;
import dengine.cli.context.SecurityOptions;
import dengine.client.ReplicaClient;
import dengine.fixtures.fake.FakeAdmin;
import dengine.fixtures.fake.FakeLifecycle;
import dengine.fixtures.fake.FakeStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;

/// Runs commands in this process against a store in memory, and keeps their output.
public final class Shell implements Connector {

  public final FakeStore store = new FakeStore();
  public final FakeAdmin admin = new FakeAdmin();
  public final FakeLifecycle lifecycle = new FakeLifecycle(1);

  /// Completes when a command closes its connection to [#admin].
  public final CompletableFuture<Boolean> adminClosed = new CompletableFuture<>();

  /// Addresses of the nodes whose states a command follows.
  public final List<String> followed = new ArrayList<>();

  /// Nodes that were taken out of service, or back into it.
  public final List<String> drained = new ArrayList<>();

  public final Map<String, String> environment =
      new HashMap<>(Map.of("XDG_STATE_HOME", "/nonexistent", "HOME", "/nonexistent"));
  public final List<NodeReport> reports = new ArrayList<>();

  /// No node responds to a status call with a shorter timeout.
  public Duration statusLatency = Duration.ZERO;

  public byte[] input = new byte[0];
  public List<String> endpoints = List.of();
  public Duration timeout = Duration.ZERO;
  /// How the last command connected.
  public SecurityOptions.Security security = SecurityOptions.Security.NONE;

  boolean unary;
  public Connector connector = this;
  public byte[] outBytes = new byte[0];
  public String out = "";
  public String err = "";

  public Shell() {
    store.failsAlways = true;
    store.members.clear();
    admin.failsAlways = true;
    admin.snapshotIndex = 8;
    OptionalLong zero = OptionalLong.of(0);
    OptionalLong unknown = OptionalLong.empty();
    admin.reset(
        7,
        new ClusterMember(1, "h:1", Standing.VOTER, false, 255, 0, zero, zero),
        new ClusterMember(2, "", Standing.LEAVING, false, 0, 0, unknown, unknown),
        new ClusterMember(
            3, "h:3", Standing.LEARNER, true, 0, 0, OptionalLong.of(12), OptionalLong.of(12_345)),
        new ClusterMember(4, "h:4", Standing.LEARNER, false, 0, 2, OptionalLong.of(5), zero));
  }

  /// Sets what `bin/dengine` sets for a terminal.
  public void useTerminal() {
    environment.putAll(Map.of("DENGINE_COMMAND", "dengine", "COLUMNS", "120"));
  }

  public int run(String... arguments) {
    return runInto(new ByteArrayOutputStream(), arguments);
  }

  /// Like [#run], with a standard output that the test controls.
  public int runInto(ByteArrayOutputStream stdout, String... arguments) {
    ByteArrayOutputStream stderr = new ByteArrayOutputStream();
    int code =
        Cli.run(
            new CommandContext(
                new ByteArrayInputStream(input),
                new PrintStream(stdout, true, StandardCharsets.UTF_8),
                new PrintStream(stderr, true, StandardCharsets.UTF_8),
                environment,
                connector),
            arguments);
    outBytes = stdout.toByteArray();
    out = stdout.toString(StandardCharsets.UTF_8);
    err = stderr.toString(StandardCharsets.UTF_8);
    return code;
  }

  /// Runs a command that waits out its timeout, with a short one. Repeats it until the checks
  /// pass, because on a busy machine the timeout may end before the server has responded.
  public void runUntil(IntConsumer checks, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--timeout", "300ms"));
    await().untilAsserted(() -> checks.accept(run(all.toArray(String[]::new))));
  }

  @Override
  public Connector secured(SecurityOptions.Security protection) {
    security = protection;
    return this;
  }

  @Override
  public Client connect(List<String> where, Duration longest) {
    endpoints = where;
    timeout = longest;
    return store.blockingClient();
  }

  @Override
  public Client connectUnary(List<String> where, Duration longest) {
    unary = true;
    return connect(where, longest);
  }

  @Override
  public ReplicaClient<String> service(List<String> where, String name, Duration longest) {
    throw new UnsupportedOperationException("services are tested on real nodes");
  }

  @Override
  public ServiceTools serviceTools(String address, Duration longest) {
    throw new UnsupportedOperationException("services are tested on real nodes");
  }

  @Override
  public AdminConnection admin(List<String> where, Duration longest) {
    endpoints = where;
    timeout = longest;
    return new AdminConnection() {
      @Override
      public Admin admin() {
        return admin;
      }

      @Override
      public long readIndex(Duration timeout) {
        return store
            .blockingClient()
            .getMany(List.of(Bytes.of("k")), ReadPolicy.LINEARIZABLE)
            .revision();
      }

      @Override
      public Lifecycle lifecycle() {
        return lifecycle;
      }

      @Override
      public Lifecycle lifecycleAt(String address) {
        followed.add(address);
        return lifecycle;
      }

      @Override
      public void close() {
        adminClosed.complete(true);
      }
    };
  }

  @Override
  public List<NodeReport> status(List<String> where, Duration longest) {
    endpoints = where;
    timeout = longest;
    return longest.compareTo(statusLatency) < 0 ? List.of() : reports;
  }

  @Override
  public Map<String, Integer> members(String address, Duration longest) {
    Map<String, Integer> ids = new LinkedHashMap<>();
    if (store.failure == null) {
      store.members.forEach(member -> ids.put(member.address(), member.id()));
    }
    return ids;
  }

  @Override
  public void drain(String address, boolean out, boolean persist, Duration longest) {
    drained.add(address + (out ? " out" : " back"));
  }
}

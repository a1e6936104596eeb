package dengine.bench.postgres;

import dengine.bench.postgres.SiteLoad.Callers;
import dengine.bench.tables.LoadProcess;
import dengine.fixtures.TestPorts;
import dengine.fixtures.network.LinkMode;
import dengine.fixtures.network.TcpProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Three JVMs, each with an embedded node of a [Site] and with callers.
final class SiteCluster implements Contender<SiteLoad> {

  record Settings(
      String store, Path directory, int authors, boolean callingThread, Duration roundTrip) {}

  private final String name;
  private final Settings settings;
  private final Jvms jvms;
  private final SiteSlots slots;
  private final List<TcpProxy> links = new ArrayList<>();

  SiteCluster(String name, Settings settings, Jvms jvms) {
    this.name = settings.callingThread ? name + " (calling thread)" : name;
    this.settings = settings;
    this.jvms = jvms;
    this.slots = new SiteSlots(this.name, this::applications, this::cpuSoFar);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void start() throws IOException {
    List<Integer> ports = Stream.generate(TestPorts::port).limit(3).toList();
    List<String> members = new ArrayList<>();
    for (int port : ports) {
      members.add(settings.roundTrip.isZero() ? "127.0.0.1:" + port : delayedAddress(port));
    }
    for (int node = 0; node < ports.size(); node++) {
      jvms.startNode(
          SiteNodeMain.class,
          String.join(",", members),
          String.valueOf(node + 1),
          "127.0.0.1:" + ports.get(node),
          settings.store,
          settings.directory.toString(),
          String.valueOf(settings.authors),
          String.valueOf(settings.callingThread),
          String.valueOf(!jvms.runBaseline()));
    }
    awaitReady();
    jvms.nodes().getFirst().order("fill");
    LoadProcess.orderAll(jvms.nodes(), "check");
    awaitReady();
  }

  @Override
  public Processes processes() {
    return jvms.processes();
  }

  @Override
  public void awaitReady() {
    jvms.awaitFirstNodeLeads();
  }

  @Override
  public SiteLoad equivalent(SiteLoad row) {
    return row;
  }

  @Override
  public void warmUp(List<SiteLoad> loads, Duration time) {
    slots.warmUp(loads, time);
  }

  @Override
  public Usage measure(SiteLoad load, int seconds) {
    return slots.measure(load, seconds);
  }

  @Override
  public long verify() {
    return slots.verify(LoadProcess.orderAll(jvms.nodes(), "audit"));
  }

  @Override
  public void close() {
    jvms.close();
    links.forEach(TcpProxy::close);
  }

  private String delayedAddress(int port) throws IOException {
    links.add(TcpProxy.to(port));
    links.getLast().mode(new LinkMode.Delay(settings.roundTrip.dividedBy(2)));
    return links.getLast().address();
  }

  private List<LoadProcess> applications(Callers callers) {
    return switch (callers) {
      case LEADER -> jvms.nodes().subList(0, 1);
      case FOLLOWER -> jvms.nodes().subList(1, 2);
      case ALL -> jvms.nodes();
    };
  }

  private Usage cpuSoFar() {
    return new Usage(0, 0, processes().cpuSeconds(), 0, processes().jitSeconds());
  }
}

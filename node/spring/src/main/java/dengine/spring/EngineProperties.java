package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;

import dengine.api.DEngineException;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedNode;
import dengine.embedded.EngineConfig;
import dengine.embedded.Join;
import dengine.embedded.MemberAddress;
import dengine.embedded.Replica;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.Placement;
import dengine.engine.spi.StorageException;
import dengine.machine.SimpleStateMachine;
import dengine.tls.NodeTls;
import dengine.tls.TlsFileException;
import dengine.tls.TlsFiles;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.unit.DataSize;

/// Starts an engine or a replica with the application's properties. Its errors name the property.
final class EngineProperties {

  private static final String DIRECTORY = "dengine.embedded.directory";
  private static final String NODE_ID = "dengine.embedded.node-id";
  private static final String MEMBERS = "dengine.embedded.members";
  private static final String ADDRESS = "dengine.embedded.address";
  private static final String JOIN = "dengine.embedded.join";

  private final DEngineProperties all;
  private final DEngineProperties.Embedded embedded;
  private final Path directory;
  private final List<EngineConfigCustomizer> customizers;

  EngineProperties(
      DEngineProperties all,
      DataDirectory directory,
      ObjectProvider<EngineConfigCustomizer> customizers) {
    this.all = all;
    this.directory = directory.path();
    this.embedded = all.embedded();
    this.customizers = customizers.orderedStream().toList();
  }

  EmbeddedEngine startEngine() {
    return start(
        config ->
            EmbeddedEngine.builder(config)
                .memory(memory())
                .autoUpgrade(embedded.autoUpgrade())
                .autoRepair(embedded.autoRepair())
                .placement(new Placement(embedded.priority(), embedded.zone()))
                .start());
  }

  <C, R> Replica<?, C, R> startReplica(SimpleStateMachine<C, R> machine) {
    return start(
        config ->
            Replica.builder(config, () -> machine)
                .memory(memory())
                .autoUpgrade(embedded.autoUpgrade())
                .autoRepair(embedded.autoRepair())
                .placement(new Placement(embedded.priority(), embedded.zone()))
                .start());
  }

  private EngineConfig config() {
    EngineConfig.Builder builder = EngineConfig.builder(directory);
    List<MemberAddress> members = members();
    builder.node(nodeId(members), members);
    if (!embedded.join().isEmpty()) {
      builder.join(Join.through(embedded.join().toArray(String[]::new)));
    }
    Long cluster = embedded.clusterId();
    if (cluster != null) {
      if (cluster == 0) {
        throw invalid("dengine.embedded.cluster-id", cluster, "permitted: any other number");
      }
      builder.clusterId(cluster);
    }
    if (all.deadline() != null) {
      if (all.deadline().isNegative() || all.deadline().isZero()) {
        throw invalid("dengine.deadline", all.deadline(), "permitted: more than 0");
      }
      builder.deadline(all.deadline());
    }
    all.tls().files().ifPresent(files -> builder.tls(protection(files)));
    EngineConfig config = builder.build();
    for (EngineConfigCustomizer customizer : customizers) {
      config = customizer.customize(config);
    }
    return config;
  }

  private static NodeTls protection(TlsFiles files) {
    if (files.authority().isEmpty()) {
      throw invalid(
          "dengine.tls.authority",
          "",
          "an embedded node needs a CA certificate to verify other members");
    }
    if (files.certificate().isEmpty()) {
      throw invalid(
          "dengine.tls.certificate",
          "",
          "an embedded node needs a certificate to present to other members");
    }
    return NodeTls.required(files);
  }

  /// Starts the node. One that needs no other node also serves when this returns.
  private <N extends EmbeddedNode> N start(Function<EngineConfig, N> starter) {
    EngineConfig config = config();
    N node;
    try {
      node = starter.apply(config);
    } catch (StorageException unusable) {
      throw invalid(DIRECTORY, directory.toString(), unusable);
    } catch (UncheckedIOException cannotListen) {
      throw embedded.address() == null
          ? invalid(MEMBERS, String.join(",", embedded.members()), cannotListen)
          : invalid(ADDRESS, embedded.address(), cannotListen);
    } catch (DEngineException notAdded) {
      throw invalid(JOIN, String.join(",", embedded.join()), notAdded);
    } catch (TlsFileException unusable) {
      throw all.tls().unusable(unusable);
    }
    if (config.join() == null && config.members().size() == 1) {
      try {
        node.waitReady(config.deadline());
      } catch (DEngineException other) {
        // Members that were added later may have to start first.
      }
    }
    return node;
  }

  private MemoryBudget memory() {
    DataSize size = embedded.memory();
    try {
      return size == null ? MemoryBudget.wholeHeap() : MemoryBudget.ofBytes(size.toBytes());
    } catch (IllegalArgumentException outOfRange) {
      throw invalid("dengine.embedded.memory", String.valueOf(size), outOfRange);
    }
  }

  private List<MemberAddress> members() {
    String address = embedded.address();
    if (embedded.members().isEmpty()) {
      if (address == null && !embedded.join().isEmpty()) {
        throw invalid(
            JOIN, String.join(",", embedded.join()), "dengine.embedded.address is missing");
      }
      int id = embedded.nodeId() == null ? 1 : embedded.nodeId();
      if (id < 1) {
        throw invalid(NODE_ID, id, "permitted: 1 or more");
      }
      return List.of(MemberAddress.voter(id, address == null ? "" : address));
    }
    String text = String.join(",", embedded.members());
    if (!embedded.join().isEmpty()) {
      throw invalid(MEMBERS, text, "a joining node must set dengine.embedded.address instead");
    }
    if (address != null) {
      throw invalid(
          ADDRESS, address, "dengine.embedded.members already contains the address of this node");
    }
    List<MemberAddress> members = new ArrayList<>();
    for (String member : embedded.members()) {
      members.add(member(member, text));
    }
    if (members.stream().map(MemberAddress::id).distinct().count() != members.size()) {
      throw invalid(MEMBERS, text, "an id appears twice");
    }
    return members;
  }

  private static MemberAddress member(String member, String all) {
    int equals = member.indexOf('=');
    try {
      int id = Integer.parseInt(member.substring(0, Math.max(0, equals)).trim());
      return MemberAddress.voter(id, member.substring(equals + 1).trim());
    } catch (IllegalArgumentException wrong) {
      throw invalid(
          MEMBERS,
          all,
          "\""
              + member
              + "\" is not a valid member; permitted: id=host:port, with an id of 1 or more");
    }
  }

  private int nodeId(List<MemberAddress> members) {
    Integer id = embedded.nodeId();
    if (id == null && members.size() == 1) {
      return members.get(0).id();
    }
    if (id == null || members.stream().noneMatch(member -> member.id() == id)) {
      throw invalid(
          NODE_ID,
          id == null ? "" : id,
          "permitted: the id of this node in dengine.embedded.members, one of "
              + members.stream().map(MemberAddress::id).toList());
    }
    return id;
  }
}

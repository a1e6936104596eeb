/// The artifact an application adds: a node in its own JVM.
///
/// gRPC's jars have no descriptors, so what these need of jars that have one is required here:
/// Java would not look for it.
module dengine.embedded {
  requires static micrometer.core;
  requires transitive dengine.api;
  requires transitive dengine.engine;
  requires transitive dengine.kv;
  requires transitive dengine.raft;
  requires transitive dengine.storage;
  requires transitive dengine.tls;
  requires dengine.grpc;
  requires com.google.common.util.concurrent.internal;
  requires com.google.gson;
  requires io.netty.codec.http2;
  requires io.netty.handler.proxy;
  requires org.tomlj;

  exports dengine.embedded;
  exports dengine.server.config;
  exports dengine.machine;

  uses dengine.kv.provider.StoreProvider;
}

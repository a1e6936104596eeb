/// The gRPC client for a standalone cluster.
///
/// gRPC's jars have no module descriptors, so their modular dependencies are required here.
/// Otherwise, Java would not resolve them.
module dengine.client {
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;
  requires transitive dengine.api;
  requires transitive dengine.tls;
  requires dengine.json;
  requires dengine.proto;
  requires com.google.common.util.concurrent.internal;
  requires com.google.gson;
  requires com.google.protobuf;
  requires io.grpc;
  requires io.grpc.netty;
  requires io.grpc.stub;
  requires io.netty.codec.http2;
  requires io.netty.common;
  requires io.netty.handler.proxy;
  requires io.netty.transport;
  requires java.naming;
  requires jdk.unsupported;

  exports dengine.client;
}

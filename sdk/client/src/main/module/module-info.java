/// The client of a standalone cluster, over gRPC.
///
/// gRPC's jars have no descriptors, so what these need of jars that have one is required here:
/// Java would not look for it.
module dengine.client {
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;
  requires transitive dengine.api;
  requires transitive dengine.tls;
  requires dengine.proto;
  requires com.google.common.util.concurrent.internal;
  requires com.google.protobuf;
  requires io.grpc;
  requires io.grpc.netty;
  requires io.grpc.stub;
  requires io.netty.codec.http2;
  requires io.netty.common;
  requires io.netty.handler.proxy;
  requires io.netty.transport;

  exports dengine.client;
}

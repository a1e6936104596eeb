package planted.etcd.call;

public final class Context {}

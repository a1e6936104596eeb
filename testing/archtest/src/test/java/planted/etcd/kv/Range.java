package planted.etcd.kv;

public final class Range {}

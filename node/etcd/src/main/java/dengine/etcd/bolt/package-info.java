/// The file format of bbolt, the store below etcd, in which its snapshots travel.
@NullMarked
package dengine.etcd.bolt;

import org.jspecify.annotations.NullMarked;

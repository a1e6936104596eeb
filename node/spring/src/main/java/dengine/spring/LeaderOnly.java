package dengine.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Runs a method only on the node that leads. On the others a call returns at once.
///
/// ```java
/// @Scheduled(fixedRate = 60_000)
/// @LeaderOnly
/// void removeOldOrders() { … }
/// ```
///
/// The application must have an `EmbeddedEngine` or a `Replica`; otherwise it does not start. With
/// only a remote client, use a lock such as ShedLock's.
///
/// The method returns nothing, and neither it nor its class is final or private. Calls from within
/// the same object always run, because they do not pass the check.
///
/// The node is asked when the call begins. If leadership changes during the call, another node may
/// begin as well: what must never run twice at once needs a lock.
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LeaderOnly {}

package dengine.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Runs a method on only one instance of the application, the leader. On the others a call
/// returns at once.
///
/// ```java
/// @Scheduled(fixedRate = 60_000)
/// @LeaderOnly
/// void removeOldOrders() { … }
/// ```
///
/// With an `EmbeddedEngine` or a `Replica`, the leader is the instance whose node leads the
/// cluster. With only a client, the instances elect one in a [dengine.recipes.LeaderElection] named
/// by `dengine.leader-only.election`, or else by `spring.application.name`. With neither, the
/// application does not start.
///
/// The method must return `void`, and neither it nor its class may be final or private. Calls from
/// within the same object always run, because they bypass the check.
///
/// Leadership is checked when the call begins. If it changes during the call, another instance may
/// begin as well, so use a lock for work that must never run concurrently.
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LeaderOnly {}

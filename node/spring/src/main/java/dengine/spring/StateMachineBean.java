package dengine.spring;

import dengine.embedded.Replica;
import dengine.machine.SimpleStateMachine;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/// Finds the application's state machine, gives the replica bean its type arguments, and rejects
/// unsafe uses of the machine.
final class StateMachineBean implements BeanFactoryPostProcessor, SmartInitializingSingleton {

  /// The name of the replica bean.
  static final String REPLICA = "dengineReplica";

  private @Nullable ConfigurableListableBeanFactory beans;
  private String name = "";
  private ResolvableType type = ResolvableType.NONE;

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
    List<String> names =
        List.of(factory.getBeanNamesForType(SimpleStateMachine.class, true, false));
    if (names.size() != 1) {
      throw new IllegalStateException(
          "A replica has one state machine, but the SimpleStateMachine beans are "
              + names
              + ". Keep one, or define a Replica bean for each.");
    }
    beans = factory;
    name = names.get(0);
    type =
        factory.containsBeanDefinition(name)
            ? factory.getMergedBeanDefinition(name).getResolvableType()
            : ResolvableType.forClass(factory.getType(name));
    // With wildcards, Spring would inject the replica whatever type arguments a component expects.
    ResolvableType machine = type.as(SimpleStateMachine.class);
    ((RootBeanDefinition) factory.getBeanDefinition(REPLICA))
        .setTargetType(
            ResolvableType.forClassWithGenerics(
                Replica.class, type, machine.getGeneric(0), machine.getGeneric(1)));
  }

  /// The machine, or its proxy. A proxy forwards `name()` to the application's class.
  SimpleStateMachine<?, ?> instance() {
    SimpleStateMachine<?, ?> machine = beans().getBean(name, SimpleStateMachine.class);
    if (AopUtils.isJdkDynamicProxy(machine) && !type.toClass().isInstance(machine)) {
      throw rejected(
          "is behind an interface proxy, so Replica.read cannot pass it as a "
              + type
              + ". Set spring.aop.proxy-target-class=true.");
    }
    if (machine.name().contains(ClassUtils.CGLIB_CLASS_SEPARATOR)) {
      throw rejected(
          "has the name of a generated class, "
              + machine.name()
              + ", which would be stored with the data. Override name().");
    }
    return machine;
  }

  /// Rejects beans that inject the machine. They would race with `apply`, and a change that they
  /// made would not be replicated.
  @Override
  public void afterSingletonsInstantiated() {
    List<String> users = List.of(beans().getDependentBeans(name));
    if (!users.isEmpty()) {
      throw rejected(
          "is injected into "
              + users
              + ", but only the replica may access it. Inject the Replica instead, and call"
              + " read and submit.");
    }
  }

  private IllegalStateException rejected(String problem) {
    return new IllegalStateException("The state machine bean '" + name + "' " + problem);
  }

  private ConfigurableListableBeanFactory beans() {
    return Objects.requireNonNull(beans);
  }
}

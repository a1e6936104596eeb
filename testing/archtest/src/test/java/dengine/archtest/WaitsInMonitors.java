package dengine.archtest;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.reflect.AccessFlag;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// Finds calls that wait for another thread while a monitor is held. It follows calls within a
/// class, but not into other classes or lambdas. It reads the bytecode, because ArchUnit does not
/// see `synchronized` blocks.
final class WaitsInMonitors extends ArchCondition<JavaClass> {
  private static final Pattern WAITS =
      Pattern.compile(
          String.join(
              "|",
              ".*\\.(wait|awaitTermination)",
              "java/lang/Thread\\.(sleep|join)",
              "java/util/concurrent/\\w*Future\\.(get|join)",
              "java/util/concurrent/\\w*Blocking(Queue|Deque)\\.(put|take)\\w*",
              "java/util/concurrent/.*\\.(await|acquire|park|sleep)\\w*"));

  WaitsInMonitors() {
    super("not wait inside synchronized");
  }

  @Override
  public void check(JavaClass type, ConditionEvents events) {
    ClassModel model = read(type);
    for (MethodModel method : model.methods()) {
      for (String call : waits(model, method, false, new HashSet<>())) {
        String where = type.getName() + "." + method.methodName();
        events.add(SimpleConditionEvent.violated(type, where + " holds a monitor in " + call));
      }
    }
  }

  static ClassModel read(JavaClass type) {
    try (InputStream in = type.getSource().orElseThrow().getUri().toURL().openStream()) {
      return ClassFile.of().parse(in.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// @param held whether the caller holds a monitor
  private static Set<String> waits(
      ClassModel type, MethodModel method, boolean held, Set<String> followed) {
    Set<String> found = new HashSet<>();
    List<CodeElement> code = method.code().map(body -> body.elementList()).orElse(List.of());
    boolean throughout = held || method.flags().has(AccessFlag.SYNCHRONIZED);
    for (int i = 0; i < code.size(); i++) {
      if (code.get(i) instanceof InvokeInstruction call && (throughout || isInBlock(code, i))) {
        String name = call.owner().asInternalName() + "." + call.name();
        if (WAITS.matcher(name).matches()) {
          found.add(name);
        } else if (call.owner().equals(type.thisClass()) && followed.add(name + call.type())) {
          type.methods().stream()
              .filter(it -> it.methodName().equals(call.name()))
              .filter(it -> it.methodType().equals(call.type()))
              .forEach(callee -> found.addAll(waits(type, callee, true, followed)));
        }
      }
    }
    return found;
  }

  /// The compiler covers each `synchronized` block with a handler that releases the monitor.
  private static boolean isInBlock(List<CodeElement> code, int index) {
    return code.stream()
        .anyMatch(
            element ->
                element instanceof ExceptionCatch range
                    && range.catchType().isEmpty()
                    && indexOf(code, range.tryStart()) < index
                    && index < indexOf(code, range.tryEnd())
                    && releasesMonitor(code, indexOf(code, range.handler())));
  }

  /// Such a handler stores the exception, loads the monitor and exits it.
  private static boolean releasesMonitor(List<CodeElement> code, int handler) {
    return code.stream()
        .skip(handler)
        .filter(Instruction.class::isInstance)
        .limit(3)
        .anyMatch(
            it -> it instanceof MonitorInstruction exit && exit.opcode() == Opcode.MONITOREXIT);
  }

  private static int indexOf(List<CodeElement> code, Label label) {
    int index = 0;
    while (!(code.get(index) instanceof LabelTarget target && target.label().equals(label))) {
      index++;
    }
    return index;
  }
}

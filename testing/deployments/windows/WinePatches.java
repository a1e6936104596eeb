import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.INIT_NAME;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.MethodModel;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BiConsumer;

/// Writes JDK classes that work around defects of Wine 8 into a directory for `--patch-module`.
final class WinePatches {

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    patch(
        directory,
        "java/net/NetworkInterface.class",
        "getAll|getBy.*0|bound.*0",
        WinePatches::findNoInterfaces);
    patch(
        directory,
        "java/nio/file/Files.class",
        "createSymbolicLink",
        (method, code) -> denySymbolicLinks(code));
  }

  /// Replaces the body of each method whose name matches `methods`.
  private static void patch(
      Path directory, String name, String methods, BiConsumer<MethodModel, CodeBuilder> body)
      throws IOException {
    ClassFile files = ClassFile.of();
    byte[] patched =
        files.transformClass(
            files.parse(Path.of(URI.create("jrt:/java.base/" + name))),
            (builder, element) -> {
              if (element instanceof MethodModel method
                  && method.methodName().stringValue().matches(methods)) {
                builder.withMethodBody(
                    method.methodName(),
                    method.methodType(),
                    method.flags().flagsMask() & ~ClassFile.ACC_NATIVE,
                    code -> body.accept(method, code));
              } else {
                builder.with(element);
              }
            });
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.write(file, patched);
  }

  /// Java 25 crashes when it looks up network interfaces, as `SecureRandom` and selectors do. Every
  /// address counts as bound, so that the JDK accepts the loopback address.
  private static void findNoInterfaces(MethodModel method, CodeBuilder code) {
    if (method.methodTypeSymbol().returnType().isPrimitive()) {
      code.iconst_1().ireturn();
    } else {
      code.aconst_null().areturn();
    }
  }

  /// Wine's `CreateSymbolicLinkW` reports success without creating a link. This fails instead, as
  /// Windows does for a user without the privilege.
  private static void denySymbolicLinks(CodeBuilder code) {
    ClassDesc exception = ClassDesc.of("java.nio.file.FileSystemException");
    code.new_(exception)
        .dup()
        .ldc("A required privilege is not held by the client")
        .invokespecial(exception, INIT_NAME, MethodTypeDesc.of(CD_void, CD_String))
        .athrow();
  }
}

package dengine.operations.edit;

import dengine.machine.service.ServiceTypes;
import dengine.proto.v1.RowFault;

/// Ends an edit without an effect.
final class Fault extends Exception {
  private static final long serialVersionUID = 1L;

  final RowFault.Kind kind;

  Fault(RowFault.Kind kind, String message) {
    super(ServiceTypes.shortened(message), null, false, false);
    this.kind = kind;
  }

  static Fault invalid(String message) {
    return new Fault(RowFault.Kind.INVALID, message);
  }
}

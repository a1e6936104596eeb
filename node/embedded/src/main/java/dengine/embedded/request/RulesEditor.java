package dengine.embedded.request;

import dengine.kv.access.AccessRules;
import java.util.function.UnaryOperator;

/// Reads and changes a set of access rules: the cluster's, or a draft of the next ones.
interface RulesEditor {

  AccessRules read();

  /// Replaces the rules atomically.
  ///
  /// @param change may be called more than once
  void change(UnaryOperator<AccessRules> change);

  /// Rules that exist only in memory. Not thread-safe.
  final class Draft implements RulesEditor {
    private AccessRules rules;

    Draft(AccessRules rules) {
      this.rules = rules;
    }

    @Override
    public AccessRules read() {
      return rules;
    }

    @Override
    public void change(UnaryOperator<AccessRules> change) {
      rules = change.apply(rules);
    }
  }
}

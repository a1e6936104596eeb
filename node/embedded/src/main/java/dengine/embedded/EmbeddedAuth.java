package dengine.embedded;

import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.Role;
import dengine.api.Swap;
import dengine.api.User;
import dengine.engine.NodeException;
import dengine.kv.Command;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Account;
import dengine.kv.access.PasswordHash;
import dengine.kv.access.RulesCodec;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Changes the rules by compare-and-swap, so that no change of another administrator is lost.
///
/// @param store as the caller who changes them sees it
record EmbeddedAuth(CallerStore store, NodeErrors errors, Duration deadline) implements Auth {

  private static final int SHORTEST_PASSWORD = 8;
  private static final int LONGEST_PASSWORD = 1024;
  private static final int TOKEN_KEY_BYTES = 32;

  /// Other administrators may be as quick this often.
  private static final int MOST_ATTEMPTS = 20;

  @Override
  public boolean isEnabled() {
    return read().isEnabled();
  }

  @Override
  public void enable() {
    change(rules -> rules.withEnabled(true));
  }

  @Override
  public void disable() {
    change(rules -> rules.withEnabled(false));
  }

  @Override
  public List<User> users() {
    return read().accounts().stream()
        .map(one -> new User(one.name(), one.roles(), one.password().isPresent()))
        .toList();
  }

  @Override
  public List<Role> roles() {
    return read().roles();
  }

  @Override
  public void addUser(String name, Optional<char[]> password) {
    Optional<PasswordHash> hash = password.map(EmbeddedAuth::hash);
    byte[] tokenKey = new byte[TOKEN_KEY_BYTES];
    new SecureRandom().nextBytes(tokenKey);
    change(rules -> rules.withUser(new Account(name, generation(), List.of(), hash), tokenKey));
  }

  @Override
  public void setPassword(String name, Optional<char[]> password) {
    Optional<PasswordHash> hash = password.map(EmbeddedAuth::hash);
    change(
        rules -> {
          List<String> roles =
              rules
                  .account(name)
                  .orElseThrow(() -> new InvalidRequestException("there is no user " + name))
                  .roles();
          return rules.withAccount(new Account(name, generation(), roles, hash));
        });
  }

  private static PasswordHash hash(char[] password) {
    if (password.length < SHORTEST_PASSWORD || password.length > LONGEST_PASSWORD) {
      throw new InvalidRequestException(
          "password characters", password.length, SHORTEST_PASSWORD + " to " + LONGEST_PASSWORD);
    }
    return PasswordHash.of(password);
  }

  /// Greater than that of any earlier account: a change that succeeds has read what was there.
  private long generation() {
    return store.store().revision();
  }

  @Override
  public void removeUser(String name) {
    change(rules -> rules.withoutUser(name));
  }

  @Override
  public void grant(String user, String role) {
    change(rules -> rules.withGrant(user, role));
  }

  @Override
  public void revoke(String user, String role) {
    change(rules -> rules.withoutGrant(user, role));
  }

  @Override
  public void putRole(Role role) {
    change(rules -> rules.withRole(role));
  }

  @Override
  public void removeRole(String name) {
    change(rules -> rules.withoutRole(name));
  }

  /// The rules, linearizable.
  private AccessRules read() {
    return read(() -> store.store().rules());
  }

  private <T> T read(Supplier<T> lookup) {
    try {
      return store.node().read(store.route() == Route.VIA_LEADER, lookup, deadline);
    } catch (NodeException failure) {
      throw errors.toException(failure);
    }
  }

  private void change(UnaryOperator<AccessRules> change) {
    for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
      byte[] stored =
          read(() -> Optional.ofNullable(store.store().value(AccessRules.KEY))).orElse(null);
      if (stored == null && !store.node().areMembersCurrent()) {
        throw new InvalidRequestException(
            "not all members are known to run a release that has users: one that cannot be reached,"
                + " or runs an earlier release, would decide otherwise; start and update all of"
                + " them before the first user");
      }
      AccessRules before = stored == null ? AccessRules.NONE : RulesCodec.decode(stored);
      AccessRules after = change.apply(before);
      if (after.equals(before)
          || swap(
              Optional.ofNullable(stored).map(Bytes::wrap), Bytes.wrap(RulesCodec.encode(after)))) {
        return;
      }
    }
    throw new ClusterUnavailableException("other administrators change users all the time");
  }

  private boolean swap(Optional<Bytes> expected, Bytes rules) {
    Object result;
    try {
      byte[] command =
          store.encodeUnchecked(new Command.CompareAndSwap(AccessRules.KEY, expected, rules));
      result = store.propose(command, deadline);
    } catch (NodeException failure) {
      throw errors.toException(failure);
    }
    if (result instanceof DEngineException refused) {
      throw refused;
    }
    return ((Swap) result).succeeded();
  }
}

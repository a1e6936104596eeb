package conduit.service;

import static conduit.service.Rejection.INVALID;
import static conduit.service.Rejection.NOT_FOUND;

import conduit.service.Users.User;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.machine.Context;
import org.jspecify.annotations.Nullable;

/// What users see of each other, and whom they follow. Here and in the other queries, `viewer` is
/// the id of the caller, or null for an anonymous visitor.
public final class Profiles {

  /// Bounds the work of a feed, which reads from each followed author.
  static final int MAX_FOLLOWED = 1_000;

  /// A key. The follower comes first, so that `rowsWith(follower)` finds the followed users.
  record Follow(long follower, long followed) {}

  public record Profile(
      String username, @Nullable String bio, @Nullable String image, boolean following) {}

  public record SetFollowing(long user, String username, boolean following)
      implements Command<Profile> {}

  public record GetProfile(@Nullable Long viewer, String username) implements Query<Profile> {}

  private Profiles() {}

  static Profile setFollowing(Conduit state, SetFollowing command, Context<Mail> context) {
    long follower = Users.authenticated(state, command.user()).id();
    long followed = named(state, command.username()).id();
    if (followed == follower) {
      throw INVALID.of("profile", "is your own");
    }
    if (command.following()) {
      state.follows().put(new Follow(follower, followed), true);
      if (state.follows().rowsWith(follower).count() > MAX_FOLLOWED) {
        throw INVALID.of("following", "is limited to " + MAX_FOLLOWED + " users");
      }
    } else {
      state.follows().remove(new Follow(follower, followed));
    }
    return view(state, follower, followed);
  }

  static Profile get(Conduit state, GetProfile query) {
    return view(state, query.viewer(), named(state, query.username()).id());
  }

  static Profile view(Conduit state, @Nullable Long viewer, long id) {
    User user = state.users().get(id).orElseThrow();
    boolean following = viewer != null && state.follows().contains(new Follow(viewer, id));
    return new Profile(user.username(), user.bio(), user.image(), following);
  }

  private static User named(Conduit state, String username) {
    return Users.named(state, username).orElseThrow(() -> NOT_FOUND.of("profile", "not found"));
  }
}

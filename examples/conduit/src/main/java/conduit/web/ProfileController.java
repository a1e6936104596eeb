package conduit.web;

import static org.springframework.http.MediaType.APPLICATION_JSON_VALUE;

import conduit.service.Mail;
import conduit.service.Profiles.GetProfile;
import conduit.service.Profiles.Profile;
import conduit.service.Profiles.SetFollowing;
import dengine.api.service.ServiceClient;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/// Viewing and following other users.
@RestController
@RequestMapping(path = "/api/profiles/{username}", produces = APPLICATION_JSON_VALUE)
final class ProfileController {

  private final ServiceClient<Mail> conduit;

  ProfileController(ServiceClient<Mail> conduit) {
    this.conduit = conduit;
  }

  @GetMapping
  Map<String, Profile> get(
      @AuthenticationPrincipal @Nullable Long viewer, @PathVariable String username) {
    return Map.of("profile", conduit.query(new GetProfile(viewer, username)));
  }

  @PostMapping("/follow")
  Map<String, Profile> follow(@AuthenticationPrincipal long user, @PathVariable String username) {
    return Map.of("profile", conduit.submit(new SetFollowing(user, username, true)));
  }

  @DeleteMapping("/follow")
  Map<String, Profile> unfollow(@AuthenticationPrincipal long user, @PathVariable String username) {
    return Map.of("profile", conduit.submit(new SetFollowing(user, username, false)));
  }
}

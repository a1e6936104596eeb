package conduit.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import javax.crypto.spec.SecretKeySpec;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpHeaders;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtClaimsSet;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtEncoder;
import org.springframework.security.oauth2.jwt.JwtEncoderParameters;
import org.springframework.security.oauth2.jwt.NimbusJwtDecoder;
import org.springframework.security.oauth2.jwt.NimbusJwtEncoder;
import org.springframework.stereotype.Component;

/// Issues and verifies JSON Web Tokens, whose subject is a user's id. All instances share the
/// secret, so each accepts the tokens of the others.
@Component
final class Tokens implements JwtDecoder {

  private static final String SCHEME = "Token ";
  private static final Duration LIFETIME = Duration.ofDays(1);
  private static final int MIN_SECRET_LENGTH = 32;

  private final JwtEncoder encoder;
  private final JwtDecoder decoder;

  Tokens(@Value("${conduit.token-secret:}") String secret) {
    if (secret.length() < MIN_SECRET_LENGTH) {
      throw new IllegalArgumentException(
          "conduit.token-secret needs at least %d characters; create one with: openssl rand -hex 32"
              .formatted(MIN_SECRET_LENGTH));
    }
    var key = new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA256");
    encoder = NimbusJwtEncoder.withSecretKey(key).build();
    decoder = NimbusJwtDecoder.withSecretKey(key).build();
  }

  /// The RealWorld API uses `Authorization: Token ...` instead of the usual `Bearer`.
  static Optional<String> presentedIn(HttpServletRequest request) {
    return Optional.ofNullable(request.getHeader(HttpHeaders.AUTHORIZATION))
        .filter(header -> header.startsWith(SCHEME))
        .map(header -> header.substring(SCHEME.length()))
        .filter(token -> !token.isBlank());
  }

  String issue(long user) {
    JwtClaimsSet claims =
        JwtClaimsSet.builder()
            .subject(Long.toString(user))
            .expiresAt(Instant.now().plus(LIFETIME))
            .build();
    return encoder.encode(JwtEncoderParameters.from(claims)).getTokenValue();
  }

  @Override
  public Jwt decode(String token) {
    return decoder.decode(token);
  }
}

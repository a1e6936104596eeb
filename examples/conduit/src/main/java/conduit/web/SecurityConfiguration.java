package conduit.web;

import static java.util.Objects.requireNonNull;
import static org.springframework.http.HttpMethod.GET;
import static org.springframework.http.HttpMethod.HEAD;
import static org.springframework.http.HttpMethod.POST;
import static org.springframework.security.web.servlet.util.matcher.PathPatternRequestMatcher.pathPattern;

import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.authentication.AbstractAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.web.AuthenticationEntryPoint;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.util.matcher.RequestMatcher;
import org.springframework.web.cors.CorsConfiguration;
import org.springframework.web.servlet.HandlerExceptionResolver;

/// Decides which requests need a token. The principal of a request is its user's id.
@Configuration(proxyBeanMethods = false)
class SecurityConfiguration {

  private static final String[] PUBLIC = {"/api/articles/**", "/api/profiles/*", "/api/tags"};

  /// Registration and login.
  private static final RequestMatcher LOGIN = pathPattern(POST, "/api/users/**");

  @Bean
  SecurityFilterChain api(
      HttpSecurity http, @Qualifier("handlerExceptionResolver") HandlerExceptionResolver errors) {
    AuthenticationEntryPoint unauthenticated =
        (request, response, failure) -> errors.resolveException(request, response, null, failure);
    return http.authorizeHttpRequests(
            requests -> {
              requests.dispatcherTypeMatchers(DispatcherType.ERROR).permitAll();
              requests.requestMatchers(LOGIN).permitAll();
              requests.requestMatchers("/api/articles/feed").authenticated();
              requests.requestMatchers(GET, PUBLIC).permitAll();
              requests.requestMatchers(HEAD, PUBLIC).permitAll();
              requests.anyRequest().authenticated();
            })
        .oauth2ResourceServer(
            server ->
                server
                    .bearerTokenResolver(SecurityConfiguration::tokenOf)
                    .jwt(jwt -> jwt.jwtAuthenticationConverter(SecurityConfiguration::userOf))
                    .authenticationEntryPoint(unauthenticated))
        .exceptionHandling(handling -> handling.authenticationEntryPoint(unauthenticated))
        // The API uses no cookies, so another site cannot make a request on a user's behalf.
        .sessionManagement(
            sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
        .csrf(AbstractHttpConfigurer::disable)
        .cors(cors -> cors.configurationSource(request -> anyOrigin()))
        .build();
  }

  /// An expired token must not keep its owner from logging in again.
  private static @Nullable String tokenOf(HttpServletRequest request) {
    return LOGIN.matches(request) ? null : Tokens.presentedIn(request).orElse(null);
  }

  private static AbstractAuthenticationToken userOf(Jwt token) {
    Long user = Long.valueOf(requireNonNull(token.getSubject()));
    return UsernamePasswordAuthenticationToken.authenticated(user, null, List.of());
  }

  private static CorsConfiguration anyOrigin() {
    var cors = new CorsConfiguration().applyPermitDefaultValues();
    cors.setAllowedMethods(List.of("GET", "POST", "PUT", "DELETE"));
    return cors;
  }
}

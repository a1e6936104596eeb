package dengine.kv.access;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// An authentication token, which a client sends instead of its password. It is signed with a
/// secret that all nodes have, so any of them can check it without asking another.
public final class Token {

  /// The lifetime of a token. Clients get a new one after half of it.
  public static final Duration VALIDITY = Duration.ofMinutes(10);

  private static final String ALGORITHM = "HmacSHA256";
  private static final int SIGNATURE_BYTES = 32;
  private static final int LONGEST = 1024;

  private Token() {}

  /// A new token for a user who has just authenticated.
  public static String issue(Caller caller, AccessRules rules, Instant now) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeUTF(caller.user());
      out.writeLong(caller.generation());
      out.writeLong(now.plus(VALIDITY).getEpochSecond());
      out.write(sign(rules, bytes.toByteArray()));
    } catch (IOException impossible) {
      throw new IllegalStateException(impossible); // in memory
    }
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  /// The user of a token; empty if no node has signed it, or it has expired.
  public static Optional<Caller> verify(String token, AccessRules rules, Instant now) {
    if (token.length() > LONGEST || rules.tokenKey().length == 0) {
      return Optional.empty();
    }
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(token);
      int end = bytes.length - SIGNATURE_BYTES;
      if (end <= 0
          || !MessageDigest.isEqual(
              sign(rules, Arrays.copyOf(bytes, end)),
              Arrays.copyOfRange(bytes, end, bytes.length))) {
        return Optional.empty();
      }
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes, 0, end));
      Caller caller = new Caller(in.readUTF(), in.readLong());
      return now.getEpochSecond() < in.readLong() ? Optional.of(caller) : Optional.empty();
    } catch (IOException | IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  /// Replaces the signing secret with one that reveals neither it nor that of another revision.
  ///
  /// The new secret ends with the revision, and is not derived a second time. So a snapshot and
  /// its backup restore to the same state. No valid token has only eight bytes of content.
  static AccessRules withDerivedKey(AccessRules rules, long revision) {
    byte[] key = rules.tokenKey();
    int last = key.length - Long.BYTES;
    if (last < 0 || ByteBuffer.wrap(key).getLong(last) == revision) {
      return rules;
    }
    byte[] derived = sign(rules, ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
    return rules.withTokenKey(
        ByteBuffer.allocate(derived.length + Long.BYTES).put(derived).putLong(revision).array());
  }

  private static byte[] sign(AccessRules rules, byte[] content) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(rules.tokenKey(), ALGORITHM));
      return mac.doFinal(content);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support HMAC", e);
    }
  }
}

package dengine.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/// Reads private keys. The JDK only supports PKCS#8, but `openssl`, `cfssl` and most corporate CAs
/// also write the older formats: PKCS#1 for RSA (RFC 8017, A.1.2) and SEC 1 for elliptic curves
/// (RFC 5915), which PKCS#8 (RFC 5208) wraps.
final class PrivateKeys {

  private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

  private static final byte INTEGER = 0x02;
  private static final byte OCTETS = 0x04;
  private static final byte SEQUENCE = 0x30;

  /// The tag of the optional parameters in a key of SEC 1.
  private static final int PARAMETERS = 0xA0;

  private static final byte[] VERSION_0 = {INTEGER, 1, 0};

  /// `rsaEncryption` with its empty parameters.
  private static final byte[] RSA = {
    SEQUENCE, 13, 6, 9, 0x2A, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xF7, 0x0D, 1, 1, 1, 5, 0
  };

  /// `id-ecPublicKey`; the curve follows.
  private static final byte[] ELLIPTIC_CURVE = {
    6, 7, 0x2A, (byte) 0x86, 0x48, (byte) 0xCE, 0x3D, 2, 1
  };

  /// P-256, P-384 and P-521 by the length of a key's number.
  private static final Map<Integer, byte[]> CURVES =
      Map.of(
          32, new byte[] {6, 8, 0x2A, (byte) 0x86, 0x48, (byte) 0xCE, 0x3D, 3, 1, 7},
          48, new byte[] {6, 5, 0x2B, (byte) 0x81, 4, 0, 34},
          66, new byte[] {6, 5, 0x2B, (byte) 0x81, 4, 0, 35});

  private PrivateKeys() {}

  /// @param password the file with its password, if it is encrypted
  static PrivateKey read(Path file, Optional<Path> password) {
    PemFile pem = PemFile.read(file);
    PemFile.Block block = pem.privateKey();
    if (block == null) {
      throw new TlsFileException(file, "no private key found" + pem.contents());
    }
    if (block.text().contains("Proc-Type:")) {
      throw new TlsFileException(
          file,
          "the key uses insecure legacy encryption; convert it: openssl pkcs8 -topk8 -in "
              + file
              + " -out NEW");
    }
    try {
      byte[] content = block.content();
      return switch (block.label()) {
        case "PRIVATE KEY" -> decode(content);
        case "ENCRYPTED PRIVATE KEY" -> decrypt(file, content, password);
        case "RSA PRIVATE KEY" -> decode(wrap(RSA, content));
        case "EC PRIVATE KEY" -> decode(wrap(curve(content), content));
        default ->
            throw new TlsFileException(
                file,
                "a key of type "
                    + block.label()
                    + " cannot be read; convert it to PKCS#8 with openssl pkcs8 -topk8");
      };
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw e instanceof TlsFileException clear
          ? clear
          : new TlsFileException(file, "the private key is corrupt (" + e.getMessage() + ")", e);
    }
  }

  private static PrivateKey decode(byte[] pkcs8) throws GeneralSecurityException {
    PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(pkcs8);
    InvalidKeySpecException last = new InvalidKeySpecException("unsupported key algorithm");
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(spec);
      } catch (InvalidKeySpecException notThis) {
        last.addSuppressed(notThis);
      }
    }
    throw last;
  }

  private static PrivateKey decrypt(Path file, byte[] content, Optional<Path> password)
      throws GeneralSecurityException {
    if (password.isEmpty()) {
      throw new TlsFileException(
          file, "the key is encrypted; specify a file that contains its password");
    }
    EncryptedPrivateKeyInfo encrypted;
    try {
      encrypted = new EncryptedPrivateKeyInfo(content);
    } catch (IOException e) {
      throw new TlsFileException(
          file,
          "Java does not support this key's encryption ("
              + e.getMessage()
              + "); convert the key with openssl pkcs8 -topk8, without -scrypt",
          e);
    }
    AlgorithmParameters parameters = encrypted.getAlgParameters();
    // The JDK names what PBES2 consists of only in the text of its parameters.
    String algorithm =
        parameters != null
                && encrypted.getAlgName().matches("PBES2|1\\.2\\.840\\.113549\\.1\\.5\\.13")
            ? parameters.toString()
            : encrypted.getAlgName();
    SecretKeyFactory keys;
    try {
      keys = SecretKeyFactory.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new TlsFileException(
          file, "the key is encrypted with " + algorithm + ", which this JVM does not support", e);
    }
    try {
      Cipher cipher = Cipher.getInstance(algorithm);
      cipher.init(
          Cipher.DECRYPT_MODE,
          keys.generateSecret(new PBEKeySpec(PemFile.password(password.get()))),
          parameters);
      return decode(encrypted.getKeySpec(cipher).getEncoded());
    } catch (GeneralSecurityException e) {
      if (PemFile.password(password.get()).length == 0) {
        throw PemFile.emptyPassword(password.get());
      }
      throw new TlsFileException(
          file, "the password in " + password.get() + " does not decrypt this key", e);
    }
  }

  private static byte[] wrap(byte[] algorithm, byte[] key) {
    ByteArrayOutputStream inner = new ByteArrayOutputStream();
    inner.writeBytes(VERSION_0);
    inner.writeBytes(algorithm);
    inner.writeBytes(element(OCTETS, key));
    return element(SEQUENCE, inner.toByteArray());
  }

  private static byte[] element(byte tag, byte[] content) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    all.write(tag);
    if (content.length < 0x80) {
      all.write(content.length);
    } else {
      all.write(0x82);
      all.write(content.length >> 8);
      all.write(content.length);
    }
    all.writeBytes(content);
    return all.toByteArray();
  }

  /// The algorithm of a key of SEC 1: a sequence of a version, the number, and usually the
  /// parameters, which name the curve. Without them the number's length tells.
  private static byte[] curve(byte[] key) {
    byte[] curve = {};
    int at = contentOf(key, 0);
    while (at < key.length) {
      int content = contentOf(key, at);
      int end = content + lengthOf(key, at);
      if (end > key.length) {
        throw new IllegalArgumentException("it is truncated");
      }
      int tag = octet(key, at);
      if (tag == PARAMETERS) {
        curve = Arrays.copyOfRange(key, content, end);
        break;
      }
      if (tag == OCTETS) {
        curve = CURVES.getOrDefault(end - content, curve);
      }
      at = end;
    }
    if (curve.length == 0) {
      throw new IllegalArgumentException("it does not specify a curve");
    }
    ByteArrayOutputStream algorithm = new ByteArrayOutputStream();
    algorithm.writeBytes(ELLIPTIC_CURVE);
    algorithm.writeBytes(curve);
    return element(SEQUENCE, algorithm.toByteArray());
  }

  private static int contentOf(byte[] der, int at) {
    int first = octet(der, at + 1);
    return at + 2 + (first < 0x80 ? 0 : first & 0x7F);
  }

  private static int lengthOf(byte[] der, int at) {
    int first = octet(der, at + 1);
    if (first < 0x80) {
      return first;
    }
    int length = 0;
    for (int i = at + 2; i < contentOf(der, at); i++) {
      length = length << 8 | octet(der, i);
    }
    if (length < 0 || length > der.length) {
      throw new IllegalArgumentException("it is truncated");
    }
    return length;
  }

  private static int octet(byte[] der, int at) {
    if (at >= der.length) {
      throw new IllegalArgumentException("it is truncated");
    }
    return der[at] & 0xFF;
  }
}

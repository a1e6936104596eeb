package dengine.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECKey;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.jetbrains.annotations.ApiStatus;

/// A private certificate authority (CA) for small installations, which issues node and client
/// certificates. It requires the Bouncy Castle library (`bcpkix-jdk18on`).
///
/// Keys use the P-256 curve, which all clients support.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings("InvalidBlockTag")
public final class CertificateAuthority {

  /// A machine whose clock is slightly behind must not reject a new certificate.
  private static final Duration EARLIER = Duration.ofHours(1);

  private static final String SIGNATURE = "SHA256withECDSA";
  private static final int SERIAL_BITS = 127;

  private final X509Certificate certificate;
  private final PrivateKey key;
  private final SecureRandom random = new SecureRandom();

  private CertificateAuthority(X509Certificate certificate, PrivateKey key) {
    this.certificate = certificate;
    this.key = key;
  }

  /// A certificate with its private key.
  ///
  /// @param certificate the public certificate
  /// @param key the private key
  /// @hidden
  public record Issued(X509Certificate certificate, PrivateKey key) {

    /// Writes both as PEM files, the key readable by its owner only.
    ///
    /// @throws java.nio.file.FileAlreadyExistsException if one of the files exists: keys are never
    ///     overwritten
    public void write(Path certificateFile, Path keyFile) throws IOException {
      create(keyFile, "PRIVATE KEY", key.getEncoded(), "rw-------");
      try {
        create(certificateFile, "CERTIFICATE", certificate.getEncoded(), "rw-r--r--");
      } catch (GeneralSecurityException | IOException e) {
        Files.delete(keyFile);
        throw e instanceof IOException io ? io : new IOException(e);
      }
    }

    private static void create(Path file, String label, byte[] content, String permissions)
        throws IOException {
      String text =
          "-----BEGIN "
              + label
              + "-----\n"
              + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content)
              + "\n-----END "
              + label
              + "-----\n";
      boolean posix = file.getFileSystem().supportedFileAttributeViews().contains("posix");
      FileAttribute<?>[] attributes =
          posix
              ? new FileAttribute<?>[] {
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
              }
              : new FileAttribute<?>[0];
      Files.createFile(file, attributes);
      try {
        if (!posix && permissions.endsWith("------")) {
          restrictToOwner(file);
        }
        Files.write(file, text.getBytes(StandardCharsets.US_ASCII), StandardOpenOption.WRITE);
      } catch (IOException e) {
        Files.delete(file); // half a key would stand in the way of the next attempt
        throw e;
      }
    }

    /// Replaces the ACL that a new file inherits on Windows.
    private static void restrictToOwner(Path file) throws IOException {
      AclFileAttributeView acl = Files.getFileAttributeView(file, AclFileAttributeView.class);
      if (acl != null) {
        AclEntry.Builder entry = AclEntry.newBuilder().setType(AclEntryType.ALLOW);
        entry.setPrincipal(acl.getOwner()).setPermissions(AclEntryPermission.values());
        acl.setAcl(List.of(entry.build()));
      }
    }
  }

  /// Creates a new CA.
  ///
  /// @param name the common name in its certificate
  public static CertificateAuthority create(String name, Duration validity) {
    SecureRandom random = new SecureRandom();
    KeyPair pair = keyPair(random);
    X500Name subject = name(name);
    X509v3CertificateBuilder builder =
        builder(subject, subject, pair.getPublic(), validity, Optional.empty(), random);
    try {
      JcaX509ExtensionUtils extensions = new JcaX509ExtensionUtils();
      builder
          .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
          .addExtension(
              Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
          .addExtension(
              Extension.subjectKeyIdentifier,
              false,
              extensions.createSubjectKeyIdentifier(pair.getPublic()));
    } catch (CertIOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot create a certificate", e);
    }
    return new CertificateAuthority(sign(builder, pair.getPrivate()), pair.getPrivate());
  }

  /// Loads a CA from its certificate and key files.
  ///
  /// @throws TlsFileException if the files are unusable or do not belong to a CA
  public static CertificateAuthority read(Path certificate, Path key) {
    Identity found = Identity.read(certificate, key, Optional.empty());
    X509Certificate own = found.chain().get(0);
    if (own.getBasicConstraints() < 0) {
      throw new TlsFileException(certificate, "not a CA certificate");
    }
    if (Instant.now().isAfter(own.getNotAfter().toInstant())) {
      throw new TlsFileException(
          certificate,
          "expired on "
              + own.getNotAfter().toInstant()
              + ", so the certificates that it signs would be rejected");
    }
    return new CertificateAuthority(own, found.key());
  }

  /// The CA's own certificate and key, for writing to files.
  public Issued own() {
    return new Issued(certificate, key);
  }

  /// Issues a node certificate, for serving clients and for connections to and from peers.
  ///
  /// @param hosts host names and IP addresses by which clients reach the node
  /// @param peerName the name by which peers accept it, [NodeTls#PEER_NAME] unless configured
  public Issued node(String name, List<String> hosts, String peerName, Duration validity) {
    List<GeneralName> names = new ArrayList<>();
    for (String host : hosts) {
      boolean address = IPAddress.isValid(host);
      names.add(new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host));
    }
    names.add(new GeneralName(GeneralName.dNSName, peerName));
    return issue(
        name,
        names,
        validity,
        new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth});
  }

  /// Issues a client certificate.
  ///
  /// @param name the common name, which identifies the user
  public Issued client(String name, Duration validity) {
    return issue(name, List.of(), validity, new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth});
  }

  private Issued issue(
      String name, List<GeneralName> names, Duration validity, KeyPurposeId[] purposes) {
    KeyPair pair = keyPair(random);
    X509v3CertificateBuilder builder =
        builder(
            X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded()),
            name(name),
            pair.getPublic(),
            validity,
            Optional.of(certificate.getNotAfter().toInstant()),
            random);
    try {
      JcaX509ExtensionUtils extensions = new JcaX509ExtensionUtils();
      builder
          .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
          .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
          .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
          .addExtension(
              Extension.authorityKeyIdentifier,
              false,
              extensions.createAuthorityKeyIdentifier(certificate));
      if (!names.isEmpty()) {
        builder.addExtension(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(names.toArray(GeneralName[]::new)));
      }
    } catch (CertIOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot create a certificate", e);
    }
    return new Issued(sign(builder, key), pair.getPrivate());
  }

  private static KeyPair keyPair(SecureRandom random) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"), random);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support elliptic curve keys", e);
    }
  }

  private static X500Name name(String commonName) {
    return new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.CN, commonName).build();
  }

  /// @param latest when the CA expires; the certificates that it signed are invalid after that
  private static X509v3CertificateBuilder builder(
      X500Name issuer,
      X500Name subject,
      PublicKey key,
      Duration validity,
      Optional<Instant> latest,
      SecureRandom random) {
    Instant now = Instant.now();
    Instant wanted = now.plus(validity);
    Instant end = latest.filter(wanted::isAfter).orElse(wanted);
    return new JcaX509v3CertificateBuilder(
        issuer,
        new BigInteger(SERIAL_BITS, random).add(BigInteger.ONE),
        Date.from(now.minus(EARLIER)),
        Date.from(end),
        subject,
        key);
  }

  private static String algorithm(PrivateKey key) {
    if (key instanceof EdECKey edwards) {
      return edwards.getParams().getName();
    }
    return key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : SIGNATURE;
  }

  private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key) {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(builder.build(new JcaContentSignerBuilder(algorithm(key)).build(key)));
    } catch (OperatorCreationException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign a certificate", e);
    }
  }

  /// The CA's name.
  @Override
  public String toString() {
    return certificate.getSubjectX500Principal().getName(X500Principal.RFC2253);
  }
}

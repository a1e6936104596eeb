package dengine.tls;

import dengine.tls.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A parsed PEM file. The parser tolerates text around the blocks, and any line endings.
///
/// @param blocks in the order of the file
record PemFile(Path file, List<Block> blocks) {

  /// Larger than any chain of certificates.
  private static final int LARGEST = 1 << 20;

  private static final String BEGIN = "-----BEGIN ";
  private static final String END = "-----END ";
  private static final String DASHES = "-----";

  /// @param label what stands behind `BEGIN`
  /// @param text what stands between the two lines
  record Block(String label, String text) {

    byte[] content() {
      return Base64.getMimeDecoder().decode(text);
    }
  }

  static PemFile read(Path file) {
    String text = ascii(file);
    if (text.isBlank()) {
      throw new TlsFileException(file, "the file is empty; expected a PEM file");
    }
    // Concatenating files that lack a final newline puts END and BEGIN on one line.
    return new PemFile(file, blocks(text.replace(DASHES + BEGIN, DASHES + "\n" + BEGIN)));
  }

  private static byte[] bytes(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(LARGEST + 1);
      if (bytes.length > LARGEST) {
        throw new TlsFileException(
            file, "larger than 1 MiB, which is too large for a certificate or key");
      }
      return bytes;
    } catch (NoSuchFileException e) {
      String place = file.isAbsolute() ? "" : " at " + file.toAbsolutePath();
      throw new TlsFileException(file, "no such file" + place, e);
    } catch (AccessDeniedException e) {
      throw new TlsFileException(file, "permission denied; check its owner and mode", e);
    } catch (IOException e) {
      throw new TlsFileException(file, "cannot be read (" + e.getMessage() + ")", e);
    }
  }

  /// PEM is plain ASCII. Other characters are dropped, so that the comments around its blocks may
  /// be in a legacy encoding.
  private static String ascii(Path file) {
    byte[] bytes = bytes(file);
    Charset charset = TextFile.markedCharset(bytes).orElse(StandardCharsets.UTF_8);
    // Some libraries end the file with a zero byte, which trim removes.
    String text = new String(bytes, charset).replaceAll("\\P{ASCII}", "").trim();
    if (text.indexOf(0) >= 0) {
      throw new TlsFileException(
          file, TextFile.NOT_TEXT + "; expected a PEM file with a -----BEGIN ...----- line");
    }
    return text;
  }

  private static List<Block> blocks(String text) {
    List<Block> blocks = new ArrayList<>();
    String label = "";
    StringBuilder content = new StringBuilder();
    for (String raw : (Iterable<String>) text.lines()::iterator) {
      String line = raw.strip();
      if (line.startsWith(BEGIN) && line.endsWith(DASHES)) {
        label = line.substring(BEGIN.length(), line.length() - DASHES.length());
        content.setLength(0);
      } else if (!label.isEmpty() && line.equals(END + label + DASHES)) {
        blocks.add(new Block(label, content.toString()));
        label = "";
      } else if (!label.isEmpty()) {
        content.append(line).append('\n');
      }
    }
    return blocks;
  }

  /// The certificates in the file, at least one.
  List<X509Certificate> certificates() {
    List<X509Certificate> found = new ArrayList<>();
    for (Block block : blocks) {
      if (block.label.equals("CERTIFICATE") || block.label.equals("X509 CERTIFICATE")) {
        found.add(certificate(block));
      }
    }
    if (found.isEmpty()) {
      throw new TlsFileException(file, "no certificate found" + contents());
    }
    return found;
  }

  private X509Certificate certificate(Block block) {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(block.content()));
    } catch (CertificateException | IllegalArgumentException e) {
      throw new TlsFileException(file, "the certificate is corrupt (" + e.getMessage() + ")", e);
    }
  }

  /// What the file has instead of what was looked for.
  String contents() {
    Set<String> labels = new LinkedHashSet<>();
    blocks.forEach(block -> labels.add(block.label));
    return labels.isEmpty()
        ? "; expected a PEM file with a -----BEGIN ...----- line"
        : "; the file contains: " + String.join(", ", labels);
  }

  /// The first line of a file with a password.
  static char[] password(Path file) {
    try {
      return TextFile.decode(bytes(file)).lines().findFirst().orElse("").toCharArray();
    } catch (CharacterCodingException e) {
      throw new TlsFileException(file, TextFile.NOT_TEXT, e);
    }
  }

  static TlsFileException emptyPassword(Path file) {
    return new TlsFileException(file, "the password is empty; write it on the first line");
  }

  /// The block with the private key; null if there is none.
  @Nullable Block privateKey() {
    return blocks.stream()
        .filter(block -> block.label.endsWith("PRIVATE KEY"))
        .findFirst()
        .orElse(null);
  }
}

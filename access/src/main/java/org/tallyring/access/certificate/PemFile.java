package org.tallyring.access.certificate;

import io.grpc.util.CertificateUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.cert.X509CertificateHolder;
import org.tallyring.proto.file.DurableFiles;

/** Reads certificates and keys in PEM, and writes them atomically. */
final class PemFile {

  private static final int LINE_LENGTH = 64;

  private PemFile() {}

  /** Returns the certificates in a file; none if it is missing or has other content. */
  static List<X509Certificate> certificates(Path file) throws IOException {
    if (!Files.exists(file)) {
      return List.of();
    }
    byte[] content = Files.readAllBytes(file);
    try {
      return List.of(CertificateUtils.getX509Certificates(new ByteArrayInputStream(content)));
    } catch (GeneralSecurityException otherContent) {
      return List.of();
    }
  }

  /** Returns the PKCS #8 key in a file; empty if it is missing or has other content. */
  static Optional<PrivateKey> key(Path file) throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    byte[] content = Files.readAllBytes(file);
    try {
      return Optional.of(CertificateUtils.getPrivateKey(new ByteArrayInputStream(content)));
    } catch (GeneralSecurityException | IllegalArgumentException otherContent) {
      return Optional.empty();
    }
  }

  static X509Certificate certificate(X509CertificateHolder holder)
      throws IOException, GeneralSecurityException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(holder.getEncoded()));
  }

  static void write(Path file, X509Certificate certificate) throws IOException {
    try {
      write(file, "CERTIFICATE", certificate.getEncoded(), "rw-r--r--");
    } catch (GeneralSecurityException e) {
      throw new IOException("certificate: cannot be written", e);
    }
  }

  /** Only the owner and the group may read it. */
  static void writeSecret(Path file, PrivateKey key) throws IOException {
    write(file, "PRIVATE KEY", key.getEncoded(), "rw-r-----");
  }

  private static void write(Path file, String label, byte[] content, String permissions)
      throws IOException {
    String text =
        "-----BEGIN "
            + label
            + "-----\n"
            + Base64.getMimeEncoder(LINE_LENGTH, "\n".getBytes(StandardCharsets.US_ASCII))
                .encodeToString(content)
            + "\n-----END "
            + label
            + "-----\n";
    DurableFiles.write(file, text.getBytes(StandardCharsets.US_ASCII), permissions);
  }
}

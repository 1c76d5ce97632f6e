package org.tallyring.rpc.certificate;

import io.grpc.util.CertificateUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.openssl.jcajce.JcaMiscPEMGenerator;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.util.io.pem.PemObjectGenerator;
import org.bouncycastle.util.io.pem.PemWriter;
import org.tallyring.transport.file.DurableFiles;

/** Reads certificates and keys in PEM, and writes them atomically. */
final class PemFile {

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

  static void write(Path file, X509Certificate certificate) throws IOException {
    write(file, new JcaMiscPEMGenerator(certificate), "rw-r--r--");
  }

  /** Only the owner and the group may read it. */
  static void writeSecret(Path file, PrivateKey key) throws IOException {
    write(file, new JcaPKCS8Generator(key, /* encryptor= */ null), "rw-r-----");
  }

  private static void write(Path file, PemObjectGenerator content, String permissions)
      throws IOException {
    StringWriter text = new StringWriter();
    try (PemWriter pem = new PemWriter(text)) {
      pem.writeObject(content);
    }
    DurableFiles.write(file, text.toString().getBytes(StandardCharsets.US_ASCII), permissions);
  }
}

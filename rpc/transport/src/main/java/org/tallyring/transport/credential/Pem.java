package org.tallyring.transport.credential;

import io.grpc.util.CertificateUtils;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses and validates PEM certificates and keys, with one-sentence errors. */
final class Pem {

  private static final byte[] PROBE = {1};

  /** Does not match encrypted keys, which have another label or a Proc-Type header. */
  private static final Pattern KEY_BLOCK =
      Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([A-Za-z0-9+/=\\s]*)-----END");

  private static final int DER_OCTET_STRING = 0x04;
  private static final int DER_SEQUENCE = 0x30;
  private static final byte[] PKCS8_VERSION = {0x02, 1, 0};

  private Pem() {}

  /**
   * Parses the certificates of a file.
   *
   * @param name the setting's name, for error messages
   * @throws IllegalArgumentException if there are none
   */
  static X509Certificate[] certificates(String name, Path file, byte[] content) {
    X509Certificate[] certificates;
    try {
      certificates = CertificateUtils.getX509Certificates(new ByteArrayInputStream(content));
    } catch (GeneralSecurityException e) {
      throw invalid(name, file, "certificates in PEM", e);
    }
    if (certificates.length == 0) {
      throw invalid(name, file, "certificates in PEM; it has none", null);
    }
    return certificates;
  }

  /**
   * Reads an unencrypted private key in PKCS #8, PKCS #1 (RSA) or SEC1 (EC).
   *
   * @param certificate the certificate of the key
   * @throws IllegalArgumentException if the file has no such key
   */
  static PrivateKey key(Path file, byte[] content, X509Certificate certificate) {
    Matcher block = KEY_BLOCK.matcher(new String(content, StandardCharsets.ISO_8859_1));
    if (!block.find()) {
      throw invalid(
          "key",
          file,
          "an unencrypted private key in PEM: PKCS #8, PKCS #1 or SEC1; openssl pkey removes a"
              + " password",
          null);
    }
    try {
      if (block.group(1) == null) {
        return CertificateUtils.getPrivateKey(new ByteArrayInputStream(content));
      }
      PublicKey publicKey = certificate.getPublicKey();
      byte[] pkcs8 = toPkcs8(Base64.getMimeDecoder().decode(block.group(2)), publicKey);
      return KeyFactory.getInstance(publicKey.getAlgorithm())
          .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      throw invalid("key", file, "the RSA or EC private key of the certificate", e);
    }
  }

  /**
   * Wraps a PKCS #1 or SEC1 key in PKCS #8 (RFC 5208), the only format that the JDK reads. An ASN.1
   * library would add megabytes to every application that uses the client.
   */
  private static byte[] toPkcs8(byte[] key, PublicKey publicKey) {
    // SubjectPublicKeyInfo is a sequence that starts with the AlgorithmIdentifier that PKCS #8
    // needs. For RSA and named curves, the length of that identifier fits in one byte.
    byte[] info = publicKey.getEncoded();
    int start = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
    byte[] algorithm = Arrays.copyOfRange(info, start, start + 2 + info[start + 1]);
    return der(DER_SEQUENCE, PKCS8_VERSION, algorithm, der(DER_OCTET_STRING, key));
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xff) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 0x7f) {
      out.write(0x81);
    }
    out.write(length);
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  /**
   * Checks that a certificate is currently valid and matches the key.
   *
   * @throws IllegalArgumentException otherwise
   */
  static void requireUsable(Path file, X509Certificate certificate, PrivateKey key) {
    try {
      certificate.checkValidity();
    } catch (CertificateExpiredException e) {
      throw invalid(
          "certificate",
          file,
          "a valid certificate; it expired at " + certificate.getNotAfter().toInstant(),
          null);
    } catch (CertificateNotYetValidException e) {
      throw invalid(
          "certificate",
          file,
          "a valid certificate; it is not valid before " + certificate.getNotBefore().toInstant(),
          null);
    }
    if (!isPair(certificate, key)) {
      throw invalid("certificate", file, "the certificate that matches the private key", null);
    }
  }

  private static boolean isPair(X509Certificate certificate, PrivateKey key) {
    String algorithm = key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(PROBE);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(PROBE);
      return signature.verify(signed);
    } catch (GeneralSecurityException otherAlgorithm) {
      return false;
    }
  }

  private static IllegalArgumentException invalid(
      String name, Path file, String rule, @Nullable Throwable cause) {
    return new IllegalArgumentException(name + ": " + file + " (expected: " + rule + ")", cause);
  }
}

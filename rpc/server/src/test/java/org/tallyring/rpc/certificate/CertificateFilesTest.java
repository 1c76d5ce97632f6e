package org.tallyring.rpc.certificate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.transport.credential.CertificateFiles;

/** Tests issuing and reloading certificates, and the errors for invalid files. */
final class CertificateFilesTest {

  @TempDir Path directory;
  private Path certificate;
  private Path key;
  private Path caFile;

  @BeforeEach
  void issue() throws IOException {
    certificate = directory.resolve("server.pem");
    key = directory.resolve("server.key");
    caFile = directory.resolve(CertificateAuthority.CERTIFICATE);
    issue(Instant.now());
  }

  private void issue(Instant now) throws IOException {
    CertificateAuthority.in(directory, now)
        .issue("server", List.of("localhost", "127.0.0.1", "::1"), now, certificate, key);
  }

  private CertificateFiles open() {
    return CertificateFiles.open(certificate, key, caFile);
  }

  private static String serial(CertificateFiles files) {
    return files.own().orElseThrow().getSerialNumber().toString();
  }

  @Test
  void reloadsACertificateOnlyOnceItsKeyMatches() throws IOException {
    CertificateFiles files = open();
    String first = serial(files);
    files.reload();
    assertThat(serial(files)).isEqualTo(first);

    byte[] oldKey = Files.readAllBytes(key);
    issue(Instant.now());
    byte[] newKey = Files.readAllBytes(key);
    Files.write(key, oldKey);
    files.reload();
    files.reload();
    assertThat(serial(files)).as("the key has not come yet").isEqualTo(first);

    Files.write(key, newKey);
    files.reload();
    assertThat(serial(files)).isNotEqualTo(first);
  }

  @ParameterizedTest
  @CsvSource({"RSA, 2048, SHA256withRSA", "EC, 256, SHA256withECDSA", "EC, 384, SHA256withECDSA"})
  void readsPkcs1AndSec1Keys(String algorithm, int bits, String signature) throws Exception {
    KeyPair pair = selfSign("CN=own", algorithm, bits, signature, certificate);
    try (JcaPEMWriter out = new JcaPEMWriter(Files.newBufferedWriter(key))) {
      out.writeObject(pair.getPrivate());
    }

    assertThat(key).content().startsWith("-----BEGIN " + algorithm + " PRIVATE KEY-----");
    assertThat(open().own()).isPresent();
  }

  /** These are the extensions that openssl verify -x509_strict and Python require. */
  @Test
  void certificatesHaveKeyIdentifiersAndExtendedKeyUsages() throws Exception {
    X509Certificate server = open().own().orElseThrow();

    assertThat(server.getExtendedKeyUsage())
        .containsExactly(
            KeyPurposeId.id_kp_serverAuth.getId(), KeyPurposeId.id_kp_clientAuth.getId());
    assertThat(server.getExtensionValue(Extension.authorityKeyIdentifier.getId())).isNotNull();
    assertThat(keyIdentifierOfCa()).isNotNull();
  }

  @Test
  void renewalAddsAKeyIdentifierToTheCaAndClientsWithThePreviousFileKeepWorking() throws Exception {
    KeyPair pair = selfSign("CN=Tallyring cluster authority", "EC", 256, "SHA256withECDSA", caFile);
    PemFile.writeSecret(directory.resolve(CertificateAuthority.KEY), pair.getPrivate());
    Path previous = Files.copy(caFile, directory.resolve("previous.pem"));

    issue(Instant.now());

    assertThat(keyIdentifierOfCa()).isNotNull();
    verify(certificate, previous);
    verify(certificate, caFile);
    assertThat(open().end()).contains(CertificateAuthority.in(directory, Instant.now()).expiry());
  }

  /** Follows "Replacing the CA" in docs/guides/security.md. */
  @Test
  void aBundleTrustsBothCasWhileOneReplacesTheOther(@TempDir Path next) throws Exception {
    Path nextCertificate = next.resolve("server.pem");
    CertificateAuthority.in(next, Instant.now())
        .issue(
            "server",
            List.of("localhost"),
            Instant.now(),
            nextCertificate,
            next.resolve("server.key"));
    assertThatThrownBy(() -> verify(nextCertificate, caFile))
        .isInstanceOf(CertificateException.class);

    Files.writeString(caFile, Files.readString(next.resolve("ca.pem")) + Files.readString(caFile));

    verify(certificate, caFile);
    verify(nextCertificate, caFile);
    issue(Instant.now());
    assertThat(PemFile.certificates(caFile))
        .extracting(X509Certificate::getSubjectX500Principal)
        .hasSize(2)
        .doesNotHaveDuplicates();
  }

  private byte @Nullable [] keyIdentifierOfCa() throws IOException {
    return PemFile.certificates(caFile)
        .get(0)
        .getExtensionValue(Extension.subjectKeyIdentifier.getId());
  }

  private static void verify(Path certificate, Path trusted) throws Exception {
    KeyStore anchors = KeyStore.getInstance("PKCS12");
    anchors.load(null, null);
    for (X509Certificate anchor : PemFile.certificates(trusted)) {
      anchors.setCertificateEntry(anchor.getSerialNumber().toString(), anchor);
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(anchors);
    ((X509TrustManager) trust.getTrustManagers()[0])
        .checkServerTrusted(
            PemFile.certificates(certificate).toArray(X509Certificate[]::new), "ECDHE_ECDSA");
  }

  /** Writes a CA certificate without key identifiers that is valid for a day. */
  private static KeyPair selfSign(
      String name, String algorithm, int bits, String signature, Path file) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    KeyPair pair = generator.generateKeyPair();
    X500Principal subject = new X500Principal(name);
    Instant now = Instant.now();
    PemFile.write(
        file,
        new JcaX509CertificateConverter()
            .getCertificate(
                new JcaX509v3CertificateBuilder(
                        subject,
                        BigInteger.ONE,
                        Date.from(now.minusSeconds(60)),
                        Date.from(now.plus(Duration.ofDays(1))),
                        subject,
                        pair.getPublic())
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                    .build(new JcaContentSignerBuilder(signature).build(pair.getPrivate()))));
    return pair;
  }

  @Test
  void rejectsUnusableFilesWithTheReason() throws IOException {
    issue(Instant.now().minus(Duration.ofDays(900)));
    assertThatThrownBy(this::open)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(
            "certificate: " + certificate + " (expected: a valid certificate; it")
        .hasMessageContaining("expired at");
    issue(Instant.now().plus(Duration.ofDays(2)));
    assertThatThrownBy(this::open).hasMessageContaining("it is not valid before");

    issue(Instant.now());
    Path other = directory.resolve("other.key");
    CertificateAuthority.in(directory, Instant.now())
        .issue("other", List.of("a"), Instant.now(), directory.resolve("other.pem"), other);
    assertThatThrownBy(() -> CertificateFiles.open(certificate, other, caFile))
        .hasMessage(
            "certificate: "
                + certificate
                + " (expected: the certificate that matches the private key)");
    assertThatThrownBy(() -> CertificateFiles.open(certificate, null, caFile))
        .hasMessage("key: none (expected: the private key for " + certificate + ")");
    assertThatThrownBy(() -> CertificateFiles.open(certificate, directory.resolve("none"), caFile))
        .hasMessageEndingWith("none (expected: a readable file)");
    assertThatThrownBy(() -> CertificateFiles.open(certificate, key, key))
        .hasMessageStartingWith("ca: " + key + " (expected: certificates in PEM");

    Files.writeString(key, Files.readString(key).replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"));
    assertThatThrownBy(this::open).hasMessageContaining("an unencrypted private key in PEM");
  }
}

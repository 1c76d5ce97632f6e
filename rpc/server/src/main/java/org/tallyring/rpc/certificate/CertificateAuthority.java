package org.tallyring.rpc.certificate;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Issues the certificates of one cluster. The certificate authority (CA) is stored in the files
 * {@value #CERTIFICATE} and {@value #KEY} of a directory. It never replaces a certificate or key
 * that Tallyring did not create.
 */
public final class CertificateAuthority {

  /** The file of the CA certificate, which clients and servers trust. */
  public static final String CERTIFICATE = "ca.pem";

  /** The file of the CA's private key, which is needed only to issue certificates. */
  public static final String KEY = "ca.key";

  private static final String NAME = "CN=Tallyring cluster authority";
  private static final String SIGNATURE = "SHA256withECDSA";
  private static final Duration CA_VALIDITY = Duration.ofDays(3_650);

  /** Some systems reject longer validity periods from a user-installed CA. */
  private static final Duration CERTIFICATE_VALIDITY = Duration.ofDays(820);

  /** Certificates are backdated by this much, because other machines' clocks may be behind. */
  private static final Duration CLOCK_SKEW = Duration.ofHours(1);

  private static final int SERIAL_BITS = 120;

  private static final Set<Object> HOST_TYPES = Set.of(GeneralName.dNSName, GeneralName.iPAddress);

  private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|[0-9a-fA-F]*:[0-9a-fA-F:.]*");

  private final Path directory;
  private final PrivateKey key;
  private final X509Certificate root;

  private CertificateAuthority(Path directory, PrivateKey key, X509Certificate root) {
    this.directory = directory;
    this.key = key;
    this.root = root;
  }

  /**
   * Opens the CA of a directory, or creates one if neither of its files exists.
   *
   * @throws IOException if its files cannot be read or written, or are not a CA created by
   *     Tallyring
   */
  public static CertificateAuthority in(Path directory, Instant now) throws IOException {
    Path certificate = directory.resolve(CERTIFICATE);
    Path key = directory.resolve(KEY);
    if (exists(certificate) || exists(key)) {
      return find(directory)
          .orElseThrow(() ->
              new IOException(
                  certificate
                      + " and "
                      + key
                      + " are not the certificate and key of a CA that Tallyring created, and were"
                      + " left unchanged; restore the missing file, get the server certificate from your own CA, or use an empty directory"));
    }
    KeyPair pair = newPair();
    // Both CAs are trusted while one replaces the other, and OpenSSL selects an issuer by name.
    X500Principal name =
        new X500Principal(NAME + ",OU=" + HexFormat.of().toHexDigits(new SecureRandom().nextInt()));
    X509Certificate root = selfSigned(name, pair, now.minus(CLOCK_SKEW), now.plus(CA_VALIDITY));
    PemFile.writeSecret(key, pair.getPrivate());
    PemFile.write(certificate, root);
    return new CertificateAuthority(directory, pair.getPrivate(), root);
  }

  /**
   * Opens the CA of a directory; empty unless Tallyring created it and its key is present.
   *
   * @throws IOException if its files cannot be read
   */
  public static Optional<CertificateAuthority> find(Path directory) throws IOException {
    List<X509Certificate> trusted = PemFile.certificates(directory.resolve(CERTIFICATE));
    return PemFile.key(directory.resolve(KEY))
        .flatMap(key ->
            trusted.stream()
                .filter(root -> isGenerated(root) && isPair(root, key))
                .findFirst()
                .map(root -> new CertificateAuthority(directory, key, root)));
  }

  /** Returns when the CA expires. No certificate that it issues is valid for longer. */
  public Instant expiry() {
    return root.getNotAfter().toInstant();
  }

  /**
   * Returns whether each of the two files is missing or was created by Tallyring.
   *
   * @throws IOException if they cannot be read
   */
  public static boolean isReplaceable(Path certificate, Path keyFile) throws IOException {
    if (!exists(certificate)) {
      return !exists(keyFile);
    }
    List<X509Certificate> chain = PemFile.certificates(certificate);
    return !chain.isEmpty()
        && isGenerated(chain.get(0))
        && (!exists(keyFile)
            || PemFile.key(keyFile).filter(key -> isPair(chain.get(0), key)).isPresent());
  }

  /** A dangling symbolic link counts as an operator's file too. */
  private static boolean exists(Path file) {
    return Files.exists(file, LinkOption.NOFOLLOW_LINKS);
  }

  private static boolean isGenerated(X509Certificate certificate) {
    String issuer = certificate.getIssuerX500Principal().getName();
    return issuer.equals(NAME) || issuer.startsWith(NAME + ",OU=");
  }

  private static boolean isPair(X509Certificate certificate, PrivateKey key) {
    try {
      Signature signature = Signature.getInstance(SIGNATURE);
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      return signature.verify(signed);
    } catch (GeneralSecurityException otherAlgorithm) {
      return false;
    }
  }

  /**
   * Issues a certificate for TLS servers and clients, and writes it with its key. Running servers
   * reload both automatically.
   *
   * @param name its common name
   * @param hosts its subject alternative names: DNS names and IP addresses
   * @throws IOException if the files cannot be written or were not created by Tallyring, or the CA
   *     has expired
   */
  public void issue(String name, List<String> hosts, Instant now, Path certificate, Path keyFile)
      throws IOException {
    requireReplaceable(certificate, keyFile);
    if (!now.isBefore(expiry())) {
      throw new IOException(
          "the CA in "
              + directory
              + " expired at "
              + expiry()
              + "; see \"Replacing the CA\" in docs/guides/security.md");
    }
    KeyPair pair = newPair();
    // The expiry alert watches the server certificate, and so also covers the CA.
    Instant end = Collections.min(List.of(now.plus(CERTIFICATE_VALIDITY), expiry()));
    X509v3CertificateBuilder builder =
        builder(
                root.getSubjectX500Principal(),
                new X500Principal("CN=" + name),
                pair.getPublic(),
                now.minus(CLOCK_SKEW),
                end)
            .addExtension(
                Extension.authorityKeyIdentifier,
                false,
                extensions().createAuthorityKeyIdentifier(root.getPublicKey()))
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
            // Servers present the same certificate when they call each other.
            .addExtension(
                Extension.extendedKeyUsage,
                false,
                new ExtendedKeyUsage(
                    new KeyPurposeId[] {
                      KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                    }));
    if (!hosts.isEmpty()) {
      builder.addExtension(
          Extension.subjectAlternativeName,
          false,
          new GeneralNames(
              hosts.stream()
                  .map(CertificateAuthority::nameOf)
                  .distinct()
                  .toArray(GeneralName[]::new)));
    }
    X509Certificate issued = sign(builder, key);
    addMissingKeyIdentifier();
    PemFile.write(certificate, issued);
    PemFile.writeSecret(keyFile, pair.getPrivate());
  }

  /**
   * Checks {@link #isReplaceable}.
   *
   * @throws IOException if the files must not be replaced
   */
  public static void requireReplaceable(Path certificate, Path keyFile) throws IOException {
    if (!isReplaceable(certificate, keyFile)) {
      throw new IOException(
          certificate
              + " and "
              + keyFile
              + " are not a certificate and key that Tallyring created, and were left unchanged;"
              + " renew them with your own CA, or move them away to have new ones generated");
    }
  }

  /**
   * Strict verifiers reject a CA certificate without a subject key identifier. The replacement has
   * the same name, key and validity, so clients that have the previous file keep working.
   */
  private void addMissingKeyIdentifier() throws IOException {
    Path file = directory.resolve(CERTIFICATE);
    if (root.getExtensionValue(Extension.subjectKeyIdentifier.getId()) == null
        && PemFile.certificates(file).equals(List.of(root))) {
      PemFile.write(
          file,
          selfSigned(
              root.getSubjectX500Principal(),
              new KeyPair(root.getPublicKey(), key),
              root.getNotBefore().toInstant(),
              expiry()));
    }
  }

  /**
   * Returns the DNS names and IP addresses of the first certificate in a file, valid or not; none
   * if there is no certificate.
   *
   * @throws IOException if the file cannot be read
   */
  public static List<String> hostsOf(Path certificate) throws IOException {
    List<X509Certificate> chain = PemFile.certificates(certificate);
    try {
      Collection<List<?>> names =
          chain.isEmpty() ? null : chain.get(0).getSubjectAlternativeNames();
      return names == null
          ? List.of()
          : names.stream()
              .filter(name -> HOST_TYPES.contains(name.get(0)))
              .map(name -> String.valueOf(name.get(1)))
              .toList();
    } catch (CertificateParsingException e) {
      throw new IOException("cannot read the subject alternative names of " + certificate, e);
    }
  }

  /** Returns whether two strings are the same DNS name, or spell the same IP address. */
  public static boolean isSameHost(String one, String other) {
    return one.equalsIgnoreCase(other) || nameOf(one).equals(nameOf(other));
  }

  /** Returns whether a certificate covers all of these DNS names and IP addresses. */
  public static boolean isFor(List<String> hosts, X509Certificate certificate) {
    try {
      GeneralNames names =
          GeneralNames.fromExtensions(
              new JcaX509CertificateHolder(certificate).getExtensions(),
              Extension.subjectAlternativeName);
      return names != null
          && Arrays.asList(names.getNames())
              .containsAll(hosts.stream().map(CertificateAuthority::nameOf).toList());
    } catch (CertificateEncodingException e) {
      throw new IllegalArgumentException("certificate: cannot be read", e);
    }
  }

  private static KeyPair newPair() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has this curve", impossible);
    }
  }

  private static X509Certificate selfSigned(
      X500Principal name, KeyPair pair, Instant start, Instant end) throws IOException {
    return sign(
        builder(name, name, pair.getPublic(), start, end)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
            .addExtension(
                Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign)),
        pair.getPrivate());
  }

  private static X509v3CertificateBuilder builder(
      X500Principal issuer, X500Principal subject, PublicKey key, Instant start, Instant end)
      throws IOException {
    return new JcaX509v3CertificateBuilder(
            issuer,
            new BigInteger(SERIAL_BITS, new SecureRandom()),
            Date.from(start),
            Date.from(end),
            subject,
            key)
        .addExtension(
            Extension.subjectKeyIdentifier, false, extensions().createSubjectKeyIdentifier(key));
  }

  private static JcaX509ExtensionUtils extensions() {
    try {
      return new JcaX509ExtensionUtils();
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has SHA-1", impossible);
    }
  }

  private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
      throws IOException {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(builder.build(new JcaContentSignerBuilder(SIGNATURE).build(key)));
    } catch (OperatorCreationException | GeneralSecurityException e) {
      throw new IOException("certificate: cannot be signed", e);
    }
  }

  private static GeneralName nameOf(String host) {
    return new GeneralName(
        ADDRESS.matcher(host).matches() ? GeneralName.iPAddress : GeneralName.dNSName, host);
  }
}

package org.tallyring.rpc.certificate;

import io.grpc.util.AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import org.tallyring.transport.credential.CertificateFiles;

/**
 * Tells the servers' certificates from those that the same CA has signed for callers. ZooKeeper and
 * the bookies have no roles, so they accept only the former.
 */
public final class ServerCertificates {

  /** The common name or DNS name by which servers authenticate each other. */
  public static final String NAME = "tallyring-server";

  private ServerCertificates() {}

  /** Whether a certificate has the servers' name. Does not verify its signature. */
  public static boolean isServer(X509Certificate certificate) {
    return CertificateNames.of(certificate).contains(NAME);
  }

  /**
   * Loads a server's files, with a trust manager that accepts only servers as clients.
   *
   * @throws IllegalArgumentException if a file is unusable, or other servers would reject this one
   */
  public static CertificateFiles open(Path certificate, Path key, Path authorities) {
    CertificateFiles files =
        CertificateFiles.open(certificate, key, authorities, new OnlyServers());
    if (!isServer(files.own().orElseThrow())) {
      throw new IllegalArgumentException(
          "tls.cert: %s (expected: a certificate with %s as its common name or a DNS name, because ZooKeeper and the bookies accept no other)"
              .formatted(certificate, NAME));
    }
    return files;
  }

  /** Checks incoming connections. An outgoing one may go to a ZooKeeper that others operate. */
  private static final class OnlyServers implements SslSocketAndEnginePeerVerifier {

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      verify(chain[0], ((SSLSocket) socket).getUseClientMode());
    }

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      verify(chain[0], engine.getUseClientMode());
    }

    private static void verify(X509Certificate peer, boolean outgoing) throws CertificateException {
      if (!outgoing && !isServer(peer)) {
        throw new CertificateException(
            "the certificate of " + peer.getSubjectX500Principal() + " lacks the name " + NAME);
      }
    }
  }
}

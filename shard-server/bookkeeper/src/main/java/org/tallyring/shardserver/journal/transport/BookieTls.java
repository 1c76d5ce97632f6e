package org.tallyring.shardserver.journal.transport;

import io.netty.handler.ssl.OpenSsl;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.bookkeeper.conf.AbstractConfiguration;

/**
 * Holds this process's TLS settings for bookies and their clients. BookKeeper reads and reloads the
 * certificate files itself. As with ZooKeeper, set these before the first bookie or client is
 * created.
 */
public final class BookieTls {

  static final String CERTIFICATE_KEY = "tlsCertificatePath";

  private static final long RELOAD_SECONDS = 5;

  private static volatile Map<String, Object> properties = Map.of();

  private BookieTls() {}

  /**
   * Enables mutual TLS for all bookies and BookKeeper clients in this process.
   *
   * @param certificate presented by both sides
   * @param key the certificate's private key
   * @param authorities the CA certificates that both sides trust
   * @param allowPlaintext whether a bookie also accepts clients without TLS
   */
  public static void use(Path certificate, Path key, Path authorities, boolean allowPlaintext) {
    properties = settings(certificate, key, authorities, allowPlaintext);
  }

  static Map<String, Object> settings(
      Path certificate, Path key, Path authorities, boolean allowPlaintext) {
    Map<String, Object> set = new HashMap<>();
    set.put("tlsProviderFactoryClass", BookieTlsFactory.class.getName());
    // The JDK's ciphers and handshakes are slow until they are compiled, as after a restart.
    set.put("tlsProvider", OpenSsl.isAvailable() ? "OpenSSL" : "JDK");
    set.put("tlsClientAuthentication", true);
    set.put("tlsHostnameVerificationEnabled", true);
    set.put("tlsCertFilesRefreshDurationSeconds", RELOAD_SECONDS);
    set.put(CERTIFICATE_KEY, certificate.toString());
    for (String side : new String[] {"tls", "client"}) {
      set.put(side + "KeyStoreType", "PEM");
      set.put(side + "KeyStore", key.toString());
      set.put(side + "TrustStoreType", "PEM");
      set.put(side + "TrustStore", authorities.toString());
    }
    if (!allowPlaintext) {
      set.put("bookieAuthProviderFactoryClass", TlsOnlyAuthProvider.class.getName());
    }
    return Map.copyOf(set);
  }

  public static void configure(AbstractConfiguration<?> configuration) {
    properties.forEach(configuration::setProperty);
  }
}

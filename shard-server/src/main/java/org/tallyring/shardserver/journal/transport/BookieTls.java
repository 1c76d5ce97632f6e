package org.tallyring.shardserver.journal.transport;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.bookkeeper.conf.AbstractConfiguration;

/**
 * How bookies and their clients encrypt in this process: by BookKeeper's own means, which read our
 * files and follow them. Set before the first of them is made, as ZooKeeper's is.
 */
public final class BookieTls {

  static final String CERTIFICATE_KEY = "tlsCertificatePath";

  private static final long READ_EVERY_SECONDS = 5;

  private static volatile Map<String, Object> keys = Map.of();

  private BookieTls() {}

  /**
   * Has all clients of bookies encrypt, and a bookie take those who do.
   *
   * @param certificate what both show
   * @param key its key
   * @param authorities whose certificates both accept
   * @param plainToo whether a bookie also takes clients that do not encrypt
   */
  public static void use(Path certificate, Path key, Path authorities, boolean plainToo) {
    keys = settings(certificate, key, authorities, plainToo);
  }

  static Map<String, Object> settings(
      Path certificate, Path key, Path authorities, boolean plainToo) {
    Map<String, Object> set = new HashMap<>();
    set.put("tlsProviderFactoryClass", BookieTlsFactory.class.getName());
    set.put("tlsProvider", "JDK");
    set.put("tlsClientAuthentication", true);
    set.put("tlsHostnameVerificationEnabled", true);
    set.put("tlsCertFilesRefreshDurationSeconds", READ_EVERY_SECONDS);
    set.put(CERTIFICATE_KEY, certificate.toString());
    for (String side : new String[] {"tls", "client"}) {
      set.put(side + "KeyStoreType", "PEM");
      set.put(side + "KeyStore", key.toString());
      set.put(side + "TrustStoreType", "PEM");
      set.put(side + "TrustStore", authorities.toString());
    }
    if (!plainToo) {
      set.put("bookieAuthProviderFactoryClass", TlsOnlyAuthProvider.class.getName());
    }
    return Map.copyOf(set);
  }

  public static void configure(AbstractConfiguration<?> configuration) {
    keys.forEach(configuration::setProperty);
  }
}

package shop;

import java.nio.file.Path;
import java.time.Duration;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;

/** Counts through the plain or the shaded client. */
final class ClientClicks {

  static void run(String server, String namespace, String key) {
    TallyringClient.Builder builder =
        TallyringClient.builder().servers(server).deadline(Duration.ofSeconds(30));
    if (namespace != null) {
      builder.namespace(namespace);
    }
    String tls = System.getProperty("tls");
    if (tls != null) {
      builder.tls(Path.of(tls, "ca.pem"));
      builder.certificate(Path.of(tls, "shop.pem"), Path.of(tls, "shop.key"));
    }
    try (TallyringClient client = builder.build()) {
      for (int i = 0; i < 100; i++) {
        client.record("clicks", key);
      }
      client.flush();
      System.out.println("count: " + client.count("clicks", key));
      try {
        client.count("typo", key);
      } catch (TallyringException e) {
        System.out.println("reason: " + e.reason().name().replace("ERROR_REASON_", ""));
      }
    }
  }
}
